"""The program for the kernel that gives a worker its own port, run by a small machine for these instructions."""

from __future__ import annotations

import socket
import struct

import pytest

from colonnade.onhost.programs.app.translate_port import USER_PORT, instructions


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
