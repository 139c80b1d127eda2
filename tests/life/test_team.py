"""The commands of the second operator's steps, with the real colonnade for all that needs no server."""

from itertools import islice

import pytest

from colonnade.spec import load
from tests.lab.life.generator import generate, possible
from tests.lab.life.model import Site
from tests.lab.life.shell import Shell
from tests.lab.life.step import AS_COLLEAGUE, COLLEAGUE
from tests.lab.life.steps import STEPS, parse_steps
from tests.lab.life.steps.team import SHARED
from tests.lab.sites import COMMAND


def test_seeds_give_steps_to_the_colleague_only_while_there_is_a_colleague():
    assert set(SHARED) < set(STEPS)
    assert any(step.by_colleague for seed in range(5) for step in islice(generate(seed, Site()), 30))
    steps = parse_steps(
        "0 create\n1 backup by_colleague=True\n2 join\n3 backup by_colleague=True\n4 remove-colleague\n5 both-change"
    )
    assert list(map(str, possible(steps, Site()))) == [
        "0 create",
        "2 join",
        "3 backup by_colleague=True",
        "4 remove-colleague",
    ]


@pytest.mark.slow
def test_the_colleague_has_own_keys_and_both_changes_are_merged(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    shell, site = Shell(tmp_path), Site()
    shell.install(COMMAND)

    def run(command):
        ended = shell.run(command)
        assert ended.status == 0, ended.errors
        return ended.output.strip()

    for step in parse_steps("0 create\n1 join\n2 both-change"):
        for command in step.script(site).before:
            if "colonnade apply" not in command and "colonnade lab" not in command:
                run(command)
        if step.name == "join":
            (colleague,) = load(tmp_path / "colonnade.toml").site.operator_keys
            # What `apply` and `lab up` do.
            run(f"colonnade secrets share {colleague.secrets_key} -e lab; touch .colonnade/lab/id_ed25519")
        site = step.result(site)
    assert run("colonnade secrets get TOKEN -e lab; colonnade secrets get UNUSED -e lab") == "2\n2"
    assert load(tmp_path / "colonnade.toml").site.access.timeout == 242
    assert run(
        f"{COLLEAGUE} pull; {COLLEAGUE} push; {AS_COLLEAGUE} ssh-keygen -yf .colonnade/lab/id_ed25519"
    ).startswith(colleague.ssh_key)


def test_a_refusal_needs_both_the_failure_and_the_text(tmp_path):
    shell = Shell(tmp_path)
    commands = ("echo stale; exit 1", "echo stale", "echo other; exit 1")
    assert [shell.run(f"{COLLEAGUE} refused stale sh -c '{command}'").status for command in commands] == [0, 1, 1]
