"""What a quota writes into each kind of control groups. Folders stand in for them."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.lab import cgroups, host, quota, spec

MACHINE = spec.Machine("shop", "web1", "")
GROUP = f"colonnade-{MACHINE.id}"


@pytest.fixture(autouse=True)
def computer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spec, "LABS", tmp_path / "labs")
    monkeypatch.setattr(cgroups, "MOUNTS", tmp_path / "mountinfo")
    monkeypatch.setattr(cgroups, "_systemd_runs", lambda: False)
    MACHINE.folder.mkdir(parents=True)


def test_version_1_has_the_quota_again_after_a_boot_until_it_is_lifted(tmp_path: Path) -> None:
    cgroups.MOUNTS.write_text(f"30 25 0:26 / {tmp_path} rw - cgroup cgroup rw,cpu,cpuacct")
    limit = tmp_path / GROUP / "cpu.cfs_quota_us"
    quota.set_cores(MACHINE, 0.25)
    limit.unlink()
    quota.restore(MACHINE)
    assert (limit.read_text(), quota.cores_of(MACHINE)) == ("5000", 0.25)
    quota.set_cores(MACHINE, None)
    assert (limit.read_text(), quota.cores_of(MACHINE)) == ("-1", None)


def test_version_2(tmp_path: Path) -> None:
    cgroups.MOUNTS.write_text(f"30 25 0:26 / {tmp_path} rw - cgroup2 cgroup2 rw")
    (tmp_path / GROUP).mkdir()
    (tmp_path / GROUP / "cgroup.freeze").touch()
    quota.set_cores(MACHINE, 1.5)
    assert (tmp_path / GROUP / "cpu.max").read_text() == "30000 20000"


def test_systemd_is_asked_where_it_owns_the_groups(monkeypatch: pytest.MonkeyPatch) -> None:
    commands: list[tuple[str, ...]] = []
    monkeypatch.setattr(cgroups, "_systemd_runs", lambda: True)
    monkeypatch.setattr(host, "run", lambda *words: commands.append(words))
    quota.set_cores(MACHINE, 0.25)
    quota.set_cores(MACHINE, None)
    assert [command[3:5] for command in commands] == [
        (f"{GROUP}.scope", f"CPUQuota={share}") for share in ("25.0%", "")
    ]


def test_a_computer_without_the_controller_says_so_only_when_a_quota_is_asked_for() -> None:
    cgroups.MOUNTS.write_text("")
    quota.set_cores(MACHINE, None)
    with pytest.raises(UserError, match="cannot limit its processor time"):
        quota.set_cores(MACHINE, 0.5)
    assert quota.cores_of(MACHINE) is None
