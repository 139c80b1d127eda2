"""The benchmarks time every command."""

import sys

from bench.command import run
from bench.commands.cases import CASES
from bench.commands.measure import chosen_cases

from colonnade.operations.commands import COMMANDS
from tests.docs.command_parser import complaint


def test_each_command_has_a_row_and_each_row_a_name_of_its_own() -> None:
    assert {case.command for case in CASES} == COMMANDS.keys()
    assert len({case.name for case in CASES}) == len(CASES)


def test_each_row_is_a_command_line_that_colonnade_takes() -> None:
    assert {case.line: problem for case in CASES if (problem := complaint(f"colonnade {case.line}"))} == {}


def test_rows_are_chosen_by_their_part_or_by_a_pattern() -> None:
    assert [case.command for case in chosen_cases(["db ex*", "status"])] == ["db export", "status"]
    assert {case for case in CASES if case.aim} <= set(chosen_cases(["aims"]))


def test_a_run_has_the_commands_own_memory_and_can_end_at_its_first_line() -> None:
    held = b"x" * 200_000_000
    program = "import sys, time; data = b'x' * int(input()); print('ready', flush=True); time.sleep(600)"
    small, large = (run(sys.executable, "-c", program, stdin=size, until_output=True) for size in ("1", "100000000"))
    assert (small.code, small.output) == (0, "ready\n")
    assert small.memory < 50 and 95 < large.memory < len(held) / 1e6
