"""The programs that read and rotate nginx's access log."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest

from colonnade.components.nginx.access_log import ACCESS_LOG, PROGRAMS
from colonnade.onhost.lib.log_lines import Line, parsed
from tests.sites import designed, install_program


def write(path: Path, *times: float) -> None:
    with path.open("a") as file:
        file.writelines(f'{{"time":{time:.3f},"id":"request-{time}"}}\n' for time in times)


def read(path: Path, *options: str) -> list[Line]:
    output = subprocess.run(
        [path.with_name("read-access-log"), path, *options], stdout=subprocess.PIPE, check=True
    ).stdout
    return [line for raw in output.splitlines() if (line := parsed("web1", raw))]


def times(path: Path, *options: str) -> list[float]:
    return [line.time for line in read(path, *options)]


@pytest.fixture
def log(tmp_path: Path) -> Path:
    install_program(designed("guestbook"), "web1", ACCESS_LOG.reader, tmp_path)
    write(tmp_path / "access.log.1", 10, 20)
    write(tmp_path / "access.log", 30.2, 30, 40)
    return tmp_path / "access.log"


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("", [10, 20, 30.2, 30, 40]),
        ("--lines=0", []),
        ("--lines=4", [20, 30.2, 30, 40]),
        ("--since=@30.1", [30.2, 40]),
        ("--since=@15 --lines=1", [40]),
        ("--until=@30.1", [10, 20, 30]),
        ("--until=@25 --lines=1", [20]),
        ("--until=@35 --lines=3", [20, 30.2, 30]),
        ("--until=@5 --lines=1", []),
        ("--grep=request-20", [20]),
        ("--grep=request-30 --lines=1", [30]),
        ("--grep=request-10 --lines=2", [10]),
    ],
)
def test_options_select_lines_of_both_files(log: Path, options: str, expected: list[float]) -> None:
    assert times(log, *options.split()) == expected


def test_an_empty_log_has_no_lines(log: Path) -> None:
    log.with_suffix(".log.1").unlink()
    log.write_text("")
    assert read(log) == []


def test_a_cursor_is_valid_after_a_rotation(log: Path) -> None:
    cursor = read(log)[3].cursor
    assert times(log, f"--after-cursor={cursor}") == [40]
    log.rename(f"{log}.1")
    write(log, 50)
    assert times(log, f"--after-cursor={cursor}") == [40, 50]


def test_a_line_that_was_cut_short_costs_no_other_line(log: Path) -> None:
    log.write_bytes(log.read_bytes() + b'{"time":45.000,"id":"req\0\0')
    assert times(log, "--lines=1") == [40]
    write(log, 50)
    assert json.loads(read(log)[-1].message) == {"time": 50, "id": "request-50"}


def test_follows_through_a_rotation_and_ends_with_its_reader(log: Path) -> None:
    with subprocess.Popen(
        [log.with_name("read-access-log"), log, "--lines=1", "--follow"], stdout=subprocess.PIPE
    ) as process:
        assert process.stdout
        assert b"request-40" in process.stdout.readline()
        write(log.rename(f"{log}.1"), 50)
        write(log, 60)
        assert b"request-50" in process.stdout.readline()
        assert b"request-60" in process.stdout.readline()
    assert process.returncode == 0


@pytest.mark.parametrize(("size", "is_rotated"), [(512, False), (513, True)])
def test_is_rotated_at_half_of_its_space(log: Path, tmp_path: Path, size: int, is_rotated: bool) -> None:
    condition, program = (
        install_program(designed("guestbook"), "web1", f"{PROGRAMS}/{name}", tmp_path)
        for name in ("is-rotation-due", "rotate-access-log")
    )
    (tmp_path / "settings").write_text(f'ACCESS_LOG={log}\nSPACE=1K\nsystemctl() {{ echo "$@"; }}\n')
    os.truncate(log, size)
    # As the unit runs them.
    script = f"if {condition}; then {program}; fi"
    output = subprocess.run(["sh", "-c", script], stdout=subprocess.PIPE, text=True, check=True).stdout
    assert (not log.exists(), "--signal=USR1" in output) == (is_rotated, is_rotated)
