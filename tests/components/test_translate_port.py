"""The program for the kernel that gives a worker its own port, run by a small machine for these instructions."""

from __future__ import annotations

import socket
import struct

import pytest

from colonnade.onhost.lib.control_groups import Group
from colonnade.onhost.programs.app.translate_port import USER_PORT, instructions, unit_folder


def run(code: bytes, port: int) -> tuple[int, int]:
    """What it returns, and the port of the address afterwards."""
    address, registers, at = {USER_PORT: socket.htons(port)}, [0] * 11, 0
    while True:
        operation, both, offset, value = struct.unpack_from("=BBhi", code, 8 * at)
        target, source = both & 15, both >> 4
        at += 1
        match operation:
            case 0x61:
                registers[target] = address[offset]
            case 0x55:
                at += offset if registers[target] != value else 0
            case 0xB7:
                registers[target] = value
            case 0x63:
                address[offset] = registers[source]
            case 0x95:
                return registers[0], socket.ntohs(address[USER_PORT])


@pytest.mark.parametrize(("asked", "given"), [(3000, 8001), (80, 8001), (8001, 8001), (9000, 9000), (0, 0)])
def test_only_the_fixed_port_becomes_another(asked: int, given: int) -> None:
    fixed = asked if given == 8001 else 3000
    assert run(instructions(fixed, 8001), asked) == (1, given)


@pytest.mark.parametrize("below", ["", "/.control"])
def test_the_whole_unit_gets_the_translation(below):
    assert unit_folder(Group(f"/sys/fs/cgroup/web.service{below}", 2)) == "/sys/fs/cgroup/web.service"


@pytest.mark.parametrize("group", [None, Group("/sys/fs/cgroup/systemd/web.service", 1)])
def test_a_machine_without_version_2_of_control_groups_is_told_so(group):
    with pytest.raises(SystemExit, match="needs control groups of version 2"):
        unit_folder(group)
