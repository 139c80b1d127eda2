"""A server behind NAT gets the load balancers' name servers only while it has none that it can reach."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.onhost.programs.nftables.name_servers import MARK, lend

LENT = f"{MARK}nameserver 192.0.2.53\n"


@pytest.mark.parametrize(
    ("own", "of_resolved", "lacks"),
    [
        ("", "", True),
        ("search example.com\nnameserver 2001:db8::53", "", True),
        ("# nameserver 198.51.100.53\n", "", True),
        ("nameserver 127.0.0.53\n", "", True),
        ("nameserver 127.0.0.53\n", "nameserver 198.51.100.53\n", False),
        ("nameserver 198.51.100.53\n", "", False),
        ("nameserver 127.0.0.1", "", False),
    ],
)
def test_its_own_lines_stay(tmp_path: Path, own: str, of_resolved: str, lacks: bool) -> None:
    resolv, resolved = tmp_path / "resolv.conf", tmp_path / "resolved"
    resolv.write_text(own)
    resolved.write_text(of_resolved)
    for addresses in (["192.0.2.1", "192.0.2.2"], ["192.0.2.53"], ["192.0.2.53"]):
        lend(addresses, resolv, resolved)
    assert resolv.read_text() == (LENT + own if lacks else own)


def test_a_link_stays_one_and_the_lines_go_when_it_has_its_own(tmp_path: Path) -> None:
    resolv, target = tmp_path / "resolv.conf", tmp_path / "run/resolvconf/resolv.conf"
    resolv.symlink_to(target)
    lend(["192.0.2.53"], resolv, tmp_path / "none")
    assert resolv.is_symlink() and target.read_text() == LENT
    target.write_text(f"{LENT}nameserver 198.51.100.53\n")
    lend(["192.0.2.53"], resolv, tmp_path / "none")
    assert target.read_text() == "nameserver 198.51.100.53\n"
