"""What people type because other tools have taught them to, and what the Tab key offers."""

import re
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from typer.testing import CliRunner

from colonnade.cli.common.habits import COUNTERPARTS, counterpart_error
from colonnade.cli.main import build
from colonnade.cli.output.plan import as_text
from colonnade.model.plan import Change, Plan
from colonnade.model.verbs import VERBS
from colonnade.version import VERSION
from tests.sites import example

SPEC = """name = "shop"
domain = "shop.example.com"
servers.all = { ash = "203.0.113.2", birch = "203.0.113.3", cedar = "203.0.113.4" }
apps.web = { path = ".", command = "serve" }
apps.api = { path = ".", command = "serve", host = "api.example.com" }
"""


@pytest.mark.parametrize(
    ("line", "status", "text"),
    [
        ("-h", 0, "Run apps:"),
        ("help", 0, "Run apps:"),
        ("help explain", 0, "Usage: colonnade explain"),
        ("explain -h", 0, "Usage: colonnade explain"),
        ("version", 0, f"colonnade {VERSION}\n"),
        ("run python manage.py shell", 64, "try: colonnade exec -- COMMAND"),
        ("-e lab ps", 64, "try: colonnade status -e lab,"),
        ("config:set A=1", 64, "[apps.NAME.env]"),
        ("ssh web1", 64, "colonnade exec --on SERVER -- bash"),
        ("destroy", 64, "try: docs/delete-a-site.md"),
        ("pg:pull DATABASE_URL shop", 64, "try: colonnade db export FILE"),
    ],
)
def test_a_habit_works_or_names_its_counterpart(line, status, text):
    program = "import sys; sys.argv[0] = 'colonnade'; from colonnade.cli.main import main; main()"
    done = subprocess.run([sys.executable, "-c", program, *line.split()], capture_output=True, text=True, check=False)
    assert done.returncode == status
    assert text in (done.stderr if status else done.stdout).replace("Usage: -c", "Usage: colonnade")


@pytest.mark.parametrize(
    ("word", "text"),
    [("remove", "--remove SERVER"), ("pg:psql", "colonnade psql"), ("domains:add", "docs/domains.md#change-the")],
)
def test_a_guessed_command_is_answered(word, text):
    assert text in counterpart_error(word).hint


def test_no_command_is_taken_for_a_guess_and_each_named_section_exists():
    assert not COUNTERPARTS.keys() & VERBS.keys()
    for page, anchor in re.findall(r"(docs/[\w-]+\.md)#?([\w-]*)", " ".join(COUNTERPARTS.values())):
        headings = re.findall(r"(?m)^#+ (.*)", (Path(__file__).parents[2] / page).read_text())
        assert anchor in ("", *(heading.lower().replace(" ", "-") for heading in headings)), page


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("drain ", "ash birch cedar"),
        ("lab stop b", "birch"),
        ("logs --on c", "cedar"),
        ("exec -e staging --on ", "stage"),
        ("drain -f missing.toml ", ""),
        ("deploy --app ", "api web"),
        ("status -e ", "lab staging"),
        ("explain bal", "balance"),
        ("explain apps.", "apps.api apps.web"),
        ("explain apps.web.hea", "apps.web.health"),
        ("explain --limits a", "ash"),
        ("drill run capa", "capacity"),
    ],
)
def test_completion_reads_the_spec_and_does_nothing_else(line, offered, tmp_path, monkeypatch):
    (tmp_path / "colonnade.toml").write_text(SPEC)
    (tmp_path / "colonnade.staging.toml").write_text('[servers]\ninherit = false\nall = { stage = "203.0.113.9" }\n')
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(socket.socket, "connect", lambda *_: pytest.fail("it connects"))
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: pytest.fail("it resolves a name"))
    verb = line.split()[0]
    shell = {
        "_COLONNADE_COMPLETE": "complete_bash",
        "COMP_WORDS": f"colonnade {line}",
        "COMP_CWORD": str(len(line.split(" "))),
    }
    result = CliRunner().invoke(build({verb: VERBS[verb], "schema": VERBS["schema"]}), env=shell)
    assert (result.exit_code, sorted(result.output.split())) == (0, offered.split())
    assert len(list(tmp_path.iterdir())) == 2


def test_a_plan_counts_one_server_and_one_change():
    plan = Plan((), (Change("a", "nginx", "write", "/etc/nginx/nginx.conf"),))
    lines = as_text(example("trio"), plan, 1, 1).splitlines()
    assert (lines[0], lines[-1]) == (
        "trio · 1 server · read in 1.0 s",
        "Plan: 1 change on 1 server. Interruption: none.",
    )
