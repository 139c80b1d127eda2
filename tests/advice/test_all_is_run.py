"""Each command and each piece of SQL that a runbook or `doctor` advises is run by a test.

- What a runbook looks at is run as it stands, by test_database.py and test_on_servers.py, or in the area `kernel`.
- A runbook's step needs a test that makes the fault, and takes the step from `advised(RUNBOOK, WORDS)`.
- A diagnostic's hint needs a test that makes the fault, and runs the hint with `follow(PROBLEM, WORDS)`.
- A command of colonnade needs tests on machines that use its verb and its options.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from tests.advice.runbooks import ADVICE, Advice, advice_in
from tests.docs.pages import ROOT
from tests.test_mechanisms import strings

# Steps whose faults need a site of their own.
RUN_ELSEWHERE = {
    "/etc/colonnade/patroni/copy-anew": "tests/lab/healing/test_corruption.py",
    "systemctl start colonnade-certificates": "tests/lab/certificates/visits.py",
    "systemctl stop colonnade-custom-domains": "tests/lab/custom_domains/test_custom_domains.py",
}
GOAL = "make `apt-get update` work"
"""This hint names no repair."""
COMMAND_IN_HINT = re.compile(
    r"\b(SELECT|ALTER|CREATE|DROP|VACUUM|REINDEX|ANALYZE|COMMIT|ROLLBACK|TRUNCATE|DELETE|UPDATE) \S"
    r"|\b(apt-\w+|dpkg|systemctl|journalctl|patronictl|pgbackrest|vacuumdb|chronyc|nft) [a-z-]|/etc/colonnade/"
)


def calls_of(function: str) -> Iterator[list[str]]:
    """Yields the literal arguments of each call of the function in a test."""
    for path in ROOT.glob("tests/**/test_*.py"):
        text = path.read_text()
        if f"{function}(" not in text or "tests.advice" not in text:
            continue
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] == function:
                yield [argument.value for argument in node.args if isinstance(argument, ast.Constant)]


def steps_without_test(advice: list[Advice]) -> list[Advice]:
    taken = list(calls_of("advised"))
    return [
        step
        for step in advice
        if step.is_step and not step.is_of_colonnade
        if not any(runbook == step.runbook and words in step.text for runbook, words in taken)
        if not any(words in step.text for words in RUN_ELSEWHERE)
    ]


def commands_in_hints(source: str) -> Iterator[str]:
    """Yields the texts with a command in a module's functions that read answers, and in the constants that they use."""
    module = ast.parse(source)
    constants = {ast.unparse(node.targets[0]): node.value for node in module.body if isinstance(node, ast.Assign)}
    for function in (node for node in module.body if isinstance(node, ast.FunctionDef)):
        names = {node.id for node in ast.walk(function) if isinstance(node, ast.Name)}
        if "Problem" in names or "advice" in names or "HAVING" in ast.unparse(function):
            parts = [function, *(constants[name] for name in names & constants.keys())]
            yield from (text for part in parts for text in strings(part) if COMMAND_IN_HINT.search(text))


def hints_without_test(sources: list[str]) -> list[str]:
    followed = [GOAL, *(words for arguments in calls_of("follow") for words in arguments)]
    commands = (command for source in sources for command in commands_in_hints(source))
    return [command for command in commands if not any(words in command for words in followed)]


def test_each_step_of_a_runbook_is_taken_by_a_test():
    assert len([advice for advice in ADVICE if advice.is_step and not advice.is_of_colonnade]) > 25
    assert steps_without_test(ADVICE) == []


def test_each_command_in_a_hint_of_doctor_is_followed_by_a_test():
    texts = (path.read_text() for path in ROOT.glob("src/colonnade/components/**/*.py"))
    sources = [text for text in texts if "model.diagnostic import" in text or "diagnostics import advice" in text]
    assert len([command for source in sources for command in commands_in_hints(source)]) > 15
    assert hints_without_test(sources) == []


def test_each_command_of_colonnade_in_a_runbook_runs_on_machines():
    folders: dict[Path, set[str]] = {}
    for path in (path for pattern in ("tests/lab/**/*.py", "tests/advice/test_on*.py") for path in ROOT.glob(pattern)):
        words = re.findall(r"[\w-]+", " ".join(strings(ast.parse(path.read_text()))))
        folders.setdefault(path.parent, set()).update(words)
    missing = set()
    for advice in (advice for advice in ADVICE if advice.is_of_colonnade):
        command = advice.text.partition(" -- ")[0]
        verbs = re.match(r"colonnade((?: [a-z][a-z-]*)*)", command)[1].split()
        words = {*verbs, *re.findall(r" (--[a-z-]+)", command)}
        if not any(words <= used for used in folders.values()):
            missing.add(command)
    assert missing == set()


def test_no_exception_outlives_its_advice():
    assert [words for words in RUN_ELSEWHERE if not any(words in each.text for each in ADVICE)] == []
    assert [
        path for words, path in RUN_ELSEWHERE.items() if words.split("/")[-1] not in (ROOT / path).read_text()
    ] == []


def test_new_advice_is_noticed():
    page = "# New\n\n## Look at\n\n- `df -h`\n\n## Do\n\n- Set `days = 3`, then `fstrim -a` and `VACUUM FULL t;`.\n"
    assert [step.text for step in steps_without_test(list(advice_in("New", page)))] == ["fstrim -a", "VACUUM FULL t;"]
    source = 'HINT = "systemctl restart cron"\ndef read(answer):\n    yield Problem("late", HINT)\n'
    assert hints_without_test([source]) == ["systemctl restart cron"]
