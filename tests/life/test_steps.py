"""The table of steps covers the command line, and the steps' edits leave a spec that says what the model says."""

import os
import re
import signal
import subprocess
from importlib import import_module
from itertools import islice

import pytest
import typer

from colonnade.cli.main import build
from colonnade.model.verbs import VERBS
from colonnade.spec import load
from colonnade.spec.tables.apps import AppTable
from tests.areas import AREAS
from tests.docs.command_parser import complaint
from tests.lab.life.generator import generate, possible
from tests.lab.life.model import APP_SETTINGS, SITE_SETTINGS, Site
from tests.lab.life.observer import Violation
from tests.lab.life.project import app_keys
from tests.lab.life.runner import finishing_command
from tests.lab.life.shell import LIFE, Shell
from tests.lab.life.steps import LEFT_OUT, ONLY_READ, STEPS, parse_steps
from tests.life.played import model_after

KEYS_LEFT_OUT = {
    "asgi": "excludes wsgi",
    "developers": "the step `developer` adds a line, and removes it",
    "env_files": "only lets a build pass, and the image has no such file",
    "image": "excludes dockerfile",
    "private": "excludes host, and the load could not reach the app",
    "disk": "only the app of the step place-disk has one",
    "servers": "goes with disk",
}


def command_names(command, words=()):
    if not hasattr(command, "commands"):
        return [" ".join(words)]
    return [name for word, child in command.commands.items() for name in command_names(child, (*words, word))]


def test_each_command_is_a_step_or_has_a_reason():
    commands = command_names(typer.main.get_command(build(VERBS)))
    in_steps = {command for entry in STEPS.values() for command in entry.commands}
    assert sorted([*in_steps, *ONLY_READ, *LEFT_OUT]) == sorted(commands), "see docs/contributing/life.md"


def test_seeds_choose_each_step():
    unseen = set(STEPS)
    for seed in range(50):
        if not (unseen := unseen - {step.name for step in islice(generate(seed, Site()), 30)}):
            break
    assert unseen == set()


def tours_of_areas():
    paths = [f"tests/lab/life/{file.name}" for file in sorted(LIFE.glob("test_*.py"))]
    paths = [path for path in paths if any(area.has(path) for area in AREAS.values())]
    return [import_module(path.removesuffix(".py").replace("/", ".")).TOUR for path in paths]


def test_some_area_takes_each_kind_of_step_on_machines():
    taken = {step.name for tour in tours_of_areas() for step in parse_steps(tour.read_text())}
    assert set(STEPS) - taken == set(), "add the step to a tour: see docs/contributing/life.md"


@pytest.mark.parametrize("tour", sorted(LIFE.glob("*.steps")), ids=lambda file: file.stem)
def test_a_tour_can_happen_and_each_step_runs_the_commands_that_it_stands_for(tour):
    site, steps = Site(), parse_steps(tour.read_text())
    assert possible(steps, site) == steps
    for step in steps:
        script = step.script(site)
        lines = re.findall(r"\bcolonnade .*", "\n".join([*script.before, script.command, *script.after]))
        assert [name for name in step.commands if not any(line.startswith(f"colonnade {name}") for line in lines)] == []
        assert {line: complaint(line) for line in lines} == dict.fromkeys(lines)
        site = step.result(site)


def test_the_apps_use_every_key():
    site = model_after("1 rename-app app=web", "2 change-python app=web", "3 add-package app=web")
    used = {key.partition(".")[0] for app in site.running for key in app_keys(site, app)}
    assert sorted([*used, *KEYS_LEFT_OUT]) == sorted(AppTable.model_fields), "see tests/lab/life/project.py"


def edit_project(folder, lines):
    """Run what these steps do to the project's files, and nothing of colonnade."""
    site, commands = Site(), ["colonnade() { cat >/dev/null; }"]
    for step in parse_steps(lines):
        commands += step.script(site).before
        site = step.result(site)
    variables = {**os.environ, "LIFE": str(LIFE)}
    subprocess.run(["bash", "-ec", "\n".join(commands)], cwd=folder, env=variables, input=b"", check=True)


def test_the_spec_is_valid_with_the_other_value_of_each_key_and_without_its_first_app(tmp_path):
    steps = [
        "create",
        *(f"set-site-key key={key}" for key in SITE_SETTINGS),
        *("add-app app=blog", "remove-app app=web"),
        *(f"set-app-key app={app} key={key}" for app in ("shop", "blog") for key in APP_SETTINGS),
    ]
    edit_project(tmp_path, "\n".join(f"{number} {step}" for number, step in enumerate(steps)))
    assert {app.name for app in load(tmp_path / "colonnade.toml").site.apps} == {"shop", "blog"}


@pytest.mark.parametrize(
    ("errors", "named"),
    [
        ("interrupted: run the same command again to finish", "colonnade scale all=4 -e lab --yes"),
        ("error: a: failed\n  try: colonnade apply -e lab", "colonnade apply -e lab --yes"),
        (
            "error: a: failed\n  try: run the command again to finish: colonnade operators remove -e lab anna\n"
            "  first: colonnade secrets rotate -e lab all --now again resumes from here",
            "colonnade operators remove -e lab anna --yes",
        ),
        ("error: a: failed\n  try: colonnade undrain -e lab a", "colonnade undrain -e lab a"),
        ("error: a: failed\n  try: colonnade deploy -e lab again", "colonnade deploy -e lab"),
        ("error: a: failed\n  try: colonnade apply -e lab finishes it", "colonnade apply -e lab --yes"),
        ("warning: colonnade patch -e lab\nerror: a: is down\n  try: see colonnade status -e lab", None),
    ],
)
def test_the_command_that_an_error_names_is_found(errors, named):
    assert finishing_command("colonnade scale all=4 -e lab --yes", errors) == named


def test_ctrl_c_reaches_a_command_also_in_a_background_job(tmp_path):
    before = signal.signal(signal.SIGINT, signal.SIG_IGN)
    try:
        assert Shell(tmp_path).run("sleep 20", interrupt=2).status == -signal.SIGINT
    finally:
        signal.signal(signal.SIGINT, before)


def test_a_command_for_production_is_never_run():
    with pytest.raises(Violation, match="for production"):
        finishing_command("colonnade deploy -e lab", "error: a: failed\n  try: colonnade apply")
