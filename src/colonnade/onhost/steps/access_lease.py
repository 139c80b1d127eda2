"""Undoes a change of the firewall or of sshd, unless the operator confirms the change over a new login.

The manifest has what the change replaced. A timer puts that back, or a unit at the next boot.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TypedDict

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.commands import require, run
from colonnade.onhost.lib.files import LOCK, exclusive, flush, remove, write_atomically
from colonnade.onhost.lib.hashes import describe
from colonnade.onhost.lib.manifest import STATE, UNCONFIRMED, load_manifest, save_manifest
from colonnade.onhost.lib.own_program import own_program
from colonnade.onhost.steps.plan_steps import UNIT_FILES, NewFile
from colonnade.onhost.steps.replace_files import read_file, replace_files
from colonnade.onhost.steps.transient import restart_lease
from colonnade.onhost.steps.units import SSHD, reload_verb

FIREWALL = "nftables.service"
NFT = "/usr/sbin/nft"
TABLE = "table inet colonnade"
FORMER_RULES = "/run/colonnade-former-rules.nft"
PROGRAM = f"{STATE}/restore-access.pyz"
COMMAND = ["/usr/bin/python3", "-I", "-S", PROGRAM]
TIMER = "colonnade-restore-access"
BOOT_UNIT = f"{UNIT_FILES}{TIMER}-at-boot.service"
BOOT_LINK = f"{UNIT_FILES}multi-user.target.wants/{TIMER}-at-boot.service"
# The other leases end after multi-user.target. That waits for etcd, which wrong rules may cut off for good.
BOOT_TEXT = f"""[Unit]
Description=colonnade: undoes a change of the firewall or of sshd that no login has confirmed
After={FIREWALL} {SSHD}

[Service]
ExecStart={" ".join(COMMAND)}
Restart=on-failure
RestartSec=5
"""
LOCK_SECONDS = 30


class AccessLease(TypedDict):
    unit: str
    path: str
    """The unit's configuration."""
    seconds: int


class Former(TypedDict):
    """What a change has replaced."""

    unit: str
    entry: Document | None
    """Of the unit, in the manifest."""
    path: str
    file: NewFile | None
    description: list[str] | None
    rules: str
    """As the kernel had them, which is what let the operator in. The file may say something else."""


@contextmanager
def undone_unless_confirmed(lease: AccessLease) -> Iterator[None]:
    """Gives the block's change a lease, which counts from the block's end. The caller holds LOCK."""
    _restore()
    former, manifest = _read_former(lease), load_manifest()
    _install_program()
    restart_lease(TIMER, lease["seconds"], *COMMAND)
    save_manifest({**manifest, UNCONFIRMED: former})
    yield
    restart_lease(TIMER, lease["seconds"], *COMMAND)


def confirm_access() -> None:
    """Keeps the change. Raises Failed if its lease has ended."""
    with exclusive(LOCK, LOCK_SECONDS):
        manifest = load_manifest()
        if not manifest.pop(UNCONFIRMED, None):
            raise Failed("the login came after the server had stopped waiting for it")
        save_manifest(manifest)
        _end_lease()


def restore_access() -> None:
    """Undoes the unconfirmed change, if there is one."""
    with exclusive(LOCK, LOCK_SECONDS):
        _restore()
        _end_lease()


def _read_former(lease: AccessLease) -> Former:
    """Returns the present state of the lease's file and unit, so that it can be restored."""
    unit, path = lease["unit"], lease["path"]
    return {
        "unit": unit,
        "entry": load_manifest()["units"].get(unit),
        "path": path,
        "file": read_file(path),
        "description": describe(path),
        "rules": _loaded_rules() if unit == FIREWALL else "",
    }


def _loaded_rules() -> str:
    """Returns the site's table without its counters and the visitors in its sets, or nothing if it is not loaded."""
    listing = run([NFT, "--stateless", "--terse", f"list {TABLE}"])
    return "" if listing.returncode else listing.stdout


def _install_program() -> None:
    """Installs the program that restores access, and the unit that runs it at boot."""
    os.makedirs(STATE, mode=0o700, exist_ok=True)
    write_atomically(PROGRAM, own_program(__name__, restore_access.__name__), 0o600)
    write_atomically(BOOT_UNIT, BOOT_TEXT)
    with suppress(FileExistsError):
        os.symlink(BOOT_UNIT, BOOT_LINK)
    flush(os.path.dirname(BOOT_LINK))


def _end_lease() -> None:
    """Stops the lease's timer, and removes its boot unit and the saved firewall rules."""
    # Not the service: this may be it.
    run(["systemctl", "stop", f"{TIMER}.timer"])
    # The program stays, since the timer may just have started the service.
    remove(BOOT_LINK, BOOT_UNIT, FORMER_RULES)


def _restore() -> None:
    """Puts back the firewall's or sshd's file from before an unconfirmed change, and reloads it."""
    manifest = load_manifest()
    former: Former | None = manifest.pop(UNCONFIRMED, None)
    if not former:
        return
    if former["file"]:
        replace_files([former["file"]])
    else:
        remove(former["path"])
    if former["unit"] == FIREWALL:
        _load_rules(former)
    else:
        run(["systemctl", "reset-failed", SSHD])
        # A former file that sshd refuses must not block the apply that repairs it.
        with suppress(Failed):
            require(["systemctl", reload_verb(SSHD), SSHD])
    manifest["units"].pop(former["unit"], None)
    if former["entry"]:
        manifest["units"][former["unit"]] = former["entry"]
    save_manifest(manifest)


def _load_rules(former: Former) -> None:
    """Loads the firewall's former rules. Raises `Failed` if neither their file nor the saved rules load."""
    # The file has the site's other tables too. Without former rules it is Debian's, which flushes everybody's tables.
    has_loaded_file = bool(former["rules"]) and run([NFT, "-f", former["path"]]).returncode == 0
    write_atomically(FORMER_RULES, f"{TABLE}\ndelete {TABLE}\n{former['rules']}", 0o600)
    loading = run([NFT, "-f", FORMER_RULES])
    if loading.returncode and not has_loaded_file:
        raise Failed("the firewall's former rules cannot be loaded", loading.stdout)
