"""What the lab decides without touching this computer."""

from __future__ import annotations

import errno
import json
import shutil
import threading
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.cli.common.session import Session
from colonnade.cli.lab import packages
from colonnade.errors import UserError
from colonnade.lab import apt_sources, cgroups, host, keys, locks, network, owner, processes, requirements, spec
from colonnade.spec import load
from tests.sites import EXAMPLES, VAULT


def lab_spec(tmp_path: Path, *names: str) -> spec.LabSpec:
    machines = tuple((name, f"192.0.2.{rank}") for rank, name in enumerate(names, 10))
    return spec.LabSpec("shop", "cn-shop", "192.0.2.1", machines, ("nginx",), tmp_path / ".colonnade/lab")


@pytest.mark.parametrize(("site", "name"), [("shop", "a"), ("s" * 60, "n" * 60), ("shop", "lb1.example.com")])
def test_link_names_fit_the_kernel(site: str, name: str) -> None:
    machine = spec.Machine(site, name, "192.0.2.1")
    assert len(machine.id) <= 11
    assert len(machine.link) <= 15


def test_names_depend_on_site_and_server_alone() -> None:
    ids = {spec.Machine(site, name, "").id for site in ("shop", "blog") for name in ("db1", "db2")}
    assert len(ids) == 4


def test_an_unknown_machine_gets_the_nearest_name(tmp_path: Path) -> None:
    with pytest.raises(UserError) as caught:
        lab_spec(tmp_path, "web1", "db1").named("wbe1")
    assert caught.value.hint == "web1"


@pytest.mark.parametrize("site", ["", "..", "a/b", ".hidden", "/"])
def test_a_sites_folder_cannot_be_another_place(site: str) -> None:
    with pytest.raises(UserError):
        spec.site_folder(site)


def test_the_operators_key_is_made_once_and_private(tmp_path: Path) -> None:
    lab = lab_spec(tmp_path)
    first = keys.operator_key(lab)
    assert first.startswith("ssh-ed25519 ")
    assert keys.operator_key(lab) == first
    assert lab.key.stat().st_mode & 0o777 == 0o600
    assert lab.key.stat().st_uid == tmp_path.stat().st_uid


def test_known_hosts_has_a_line_for_each_machine_with_a_key(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spec, "LABS", tmp_path / "labs")
    lab = lab_spec(tmp_path, "web1", "web2")
    keys.operator_key(lab)
    (lab.named("web2").upper / "etc/ssh").mkdir(parents=True)
    keys.ensure_host_key(lab.named("web2").upper)
    keys.write_known_hosts(lab)
    (line,) = lab.known_hosts.read_text().splitlines()
    assert line.startswith("192.0.2.11 ssh-ed25519 ")


@pytest.fixture
def left_lab(tmp_path, monkeypatch):
    """What `lab up` leaves of the clone `first`."""
    monkeypatch.setattr(spec, "LABS", tmp_path / "labs")
    lab = lab_spec(tmp_path / "first", "web1")
    authorized = lab.named("web1").upper / keys.AUTHORIZED
    authorized.parent.mkdir(parents=True)
    owner.claim(lab)
    authorized.write_text(keys.operator_key(lab) + "\n")
    return lab


@pytest.mark.parametrize("clone", ["first", "second"])
def test_the_lab_of_a_deleted_clone_is_named_with_the_way_to_remove_it(left_lab, tmp_path, clone):
    shutil.rmtree(tmp_path / "first")
    new = lab_spec(tmp_path / clone, "web1")
    new.state.mkdir(parents=True)
    with pytest.raises(UserError, match="shop: a lab with this name is left from an earlier clone") as caught:
        owner.claim(new)
    assert caught.value.hint.startswith(f"colonnade lab down (deletes the machines made for {tmp_path / 'first'})")


def test_a_project_that_was_moved_keeps_its_lab(left_lab, tmp_path):
    (tmp_path / "first").rename(tmp_path / "moved")
    owner.claim(replace(left_lab, state=tmp_path / "moved/.colonnade/lab"))
    with pytest.raises(UserError, match="another spec") as caught:
        owner.claim(left_lab)
    assert str(tmp_path / "moved") in caught.value.hint


def test_a_full_disk_is_found_out_before_anything_is_made(tmp_path: Path) -> None:
    with pytest.raises(UserError, match=r"only .* [kMGT]B are free"):
        host.require_space(tmp_path / "not/there/yet", 10**18, "the image")


@pytest.mark.parametrize(
    ("installer", "hint"),
    [
        ({"apt-get"}, "apt-get install iproute2 mmdebstrap"),
        ({"apt-get", "dnf"}, "dnf install iproute mmdebstrap"),
        (set(), "install iproute2 mmdebstrap, as Debian calls them"),
    ],
)
def test_missing_tools_are_named_by_their_packages(
    monkeypatch: pytest.MonkeyPatch, installer: set[str], hint: str
) -> None:
    monkeypatch.delenv("SUDO_USER", raising=False)
    monkeypatch.setattr(apt_sources, "KEYRING", Path(__file__))
    present = {"systemd-nspawn", "mount", *installer}
    monkeypatch.setattr(shutil, "which", lambda tool, path: tool if tool in present else None)
    with pytest.raises(UserError, match="lacks iproute2, mmdebstrap") as caught:
        requirements.require_packages()
    assert caught.value.hint == hint


def test_a_network_in_use_is_named_with_its_interface(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    vpn = {"ifname": "tun0", "addr_info": [{"local": "192.0.2.77", "prefixlen": 16}]}
    monkeypatch.setattr(host, "run", lambda *words: json.dumps([vpn]))
    with pytest.raises(UserError, match=r"192.0.2.0/24 is in use by tun0 \(192.0.2.77/16\)") as caught:
        network.ensure_bridge(lab_spec(tmp_path), print)
    assert "another name in colonnade.lab.toml" in caught.value.hint


def test_ubuntu_is_told_to_install_debians_keys(monkeypatch, tmp_path):
    monkeypatch.setenv("SUDO_USER", "dev")
    monkeypatch.setattr(apt_sources, "KEYRING", tmp_path / apt_sources.KEYRING.name)
    monkeypatch.setattr(host, "is_installed", lambda tool: tool != "dnf")
    with pytest.raises(UserError, match=r"try: sudo apt-get install debian-archive-keyring$"):
        requirements.require_packages()


def test_control_groups_are_found_in_both_layouts() -> None:
    both = (
        "30 25 0:26 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
        "31 25 0:27 / /sys/fs/cgroup/systemd rw shared:9 - cgroup cgroup rw,xattr,name=systemd\n"
        "32 25 0:28 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n"
    )
    assert cgroups.hierarchies(both) == (Path("/sys/fs/cgroup/unified"), Path("/sys/fs/cgroup/systemd"))
    assert cgroups.hierarchies("30 25 0:26 / /sys/fs/cgroup rw - cgroup2 c rw") == (Path("/sys/fs/cgroup"),)


def test_a_machine_is_known_by_its_control_groups() -> None:
    machine = spec.Machine("shop", "web1", "192.0.2.10")
    ours = ("/", f"/colonnade-{machine.id}")
    below = (f"/machine.slice/colonnade-{machine.id}.scope/payload/init.scope",)
    deeper = (f"/payload/colonnade-{machine.id}/payload/init.scope",)
    nspawn = processes.Process(20, ("/usr/bin/systemd-nspawn", "--boot"), ours, ())
    init = processes.Process(21, ("/sbin/init",), below, (1,))
    private = processes.Process(22, ("sandboxed",), below, (9, 1))
    elsewhere = processes.Process(30, ("/sbin/init",), deeper, (7, 1))
    assert processes.find(machine, (elsewhere,)) is None
    assert processes.find(machine, (elsewhere, private, nspawn, init)) == processes.Running(20, 21, (22, 20, 21))
    assert processes.find(machine, (nspawn,)) == processes.Running(20, None, (20,))
    assert processes.find(machine, (init,)) == processes.Running(None, 21, (21,))


def test_who_waited_for_a_deleted_lab_gets_a_lock_on_the_new_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(spec, "LABS", tmp_path)
    entered = threading.Event()

    def wait() -> None:
        with locks.lab_lock("shop"):
            assert (tmp_path / "shop").is_dir()
            entered.set()

    with locks.lab_lock("shop"):
        waiter = threading.Thread(target=wait)
        waiter.start()
        assert not entered.wait(0.2)
        (tmp_path / "shop").rmdir()
    waiter.join(5)
    assert entered.is_set()


def test_a_machine_never_made_is_said_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(spec, "LABS", tmp_path)
    with pytest.raises(UserError, match="does not exist yet"), locks.machine_lock(spec.Machine("shop", "web1", "")):
        pass


def held(monkeypatch: pytest.MonkeyPatch, times: float) -> None:
    """The kernel refuses to delete a control group this often."""
    left, real = [times], Path.rmdir

    def rmdir(path: Path) -> None:
        if left[0] > 0:
            left[0] -= 1
            raise OSError(errno.EBUSY, "Device or resource busy")
        real(path)

    monkeypatch.setattr(Path, "rmdir", rmdir)


def test_a_group_is_deleted_once_its_last_process_has_ended(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "group/system.slice/nginx.service").mkdir(parents=True)
    held(monkeypatch, 3)
    assert cgroups.emptied(tmp_path / "group", 5)
    assert not (tmp_path / "group").exists()
    assert cgroups.emptied(tmp_path / "group", 5)


def test_a_process_that_does_not_end_is_an_error_in_words(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "init.scope").mkdir()
    (tmp_path / "init.scope/cgroup.procs").write_text("41\n42\n")
    held(monkeypatch, float("inf"))
    monkeypatch.setattr(cgroups, "_systemd_runs", lambda: False)
    monkeypatch.setattr(cgroups, "_groups", lambda machine: (tmp_path,))
    monkeypatch.setattr(cgroups, "PATIENCE", 0.01)
    with pytest.raises(UserError, match="web1: its control group is busy") as caught:
        cgroups.remove(spec.Machine("shop", "web1", ""))
    assert "ps 41 42;" in caught.value.hint


def test_machines_with_another_debian_need_the_packages_of_their_roles_alone() -> None:
    path = EXAMPLES / "guestbook/colonnade.toml"
    text = path.read_text() + '[lab]\nsuites = { app2 = "forky" }\n'
    session = Session(load(path, drafts={path.name: text}), VAULT)
    assert "pgbouncer" in packages(session, "forky")
    assert "patroni" not in packages(session, "forky")
    assert {"pgbouncer", "patroni"} < set(packages(session))


@pytest.mark.parametrize(("codename", "names"), [("trixie", set()), ("forky", {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY"})])
def test_the_next_debian_boots_with_version_2_of_control_groups(tmp_path: Path, codename: str, names: set[str]) -> None:
    (tmp_path / "usr/lib").mkdir(parents=True)
    (tmp_path / "usr/lib/os-release").write_text(f"ID=debian\nVERSION_CODENAME={codename}\n")
    assert set(cgroups.settings(tmp_path)) == names
