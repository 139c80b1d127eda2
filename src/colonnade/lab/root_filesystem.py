"""A machine's root file system: its own layer over the shared image, and the few files that make it this machine."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

from colonnade.errors import UserError
from colonnade.lab import disk, host, image, keys, package_source
from colonnade.lab.network import with_prefix
from colonnade.lab.spec import LABS, LabSpec, Machine
from colonnade.model.site import is_ipv6

NETWORKS = Path("etc/systemd/network")

UNPRIVILEGED = ("setpriv", "--bounding-set=-sys_resource", "--inh-caps=-sys_resource")
"""Overlayfs writes with the rights of its mount. With CAP_SYS_RESOURCE it would take the reserved blocks."""

LOOP_DEVICES = "etc/tmpfiles.d/loop.conf"
LOOP_NODES = "c /dev/loop-control 0600 - - - 10:237\n" + "".join(
    f"b /dev/loop{n} 0600 - - - 7:{n}\n" for n in range(128)
)
"""An app's disk needs a loop device, and a machine has no udev that would make its node."""

PUBLIC = "public"
"""Interface of the second network."""


def image_for(spec: LabSpec, machine: Machine, log: host.Log) -> Path:
    """Returns the machine's image, and builds it if needed.

    An existing machine keeps its own: `apply` installs what it lacks.

    Raises UserError when that is another system than the spec asks for.
    """
    suite, packages = spec.suites.get(machine.name, (image.SUITE, spec.packages))
    name = _record(machine).read_text() if exists(machine) else None
    if name == image.key(image.BARE, suite) or (name is None and machine.name in spec.bare):
        return image.ensure(image.BARE, log, suite)
    if name is None:
        return image.ensure(packages, log, suite, images_used(spec.site))
    hint = "`colonnade lab down` deletes the lab's machines, and the same command then makes new ones"
    if machine.name in spec.bare:
        raise UserError(machine.name, "the machine exists already, and was not created bare", hint)
    if name == image.key(packages, suite):
        return image.ensure(packages, log, suite)
    if not (image.is_same_system(name, suite) and _image(machine).is_dir()):
        problem = "the machine was made from another Debian, or from an image with other packages that is gone"
        raise UserError(machine.name, problem, hint)
    return _image(machine)


def create(machine: Machine, lower: Path) -> None:
    """Creates the machine's folder and disk on top of an image."""
    machine.root.mkdir(parents=True, exist_ok=True)
    disk.create(machine, lower)
    _record(machine).write_text(lower.name)


def mount(machine: Machine) -> None:
    """Puts the machine's layer over the image it was made from. Raises UserError when the kernel refuses."""
    if machine.root.is_mount():
        return
    disk.mount(machine)
    layers = f"lowerdir={_image(machine)},upperdir={machine.upper.resolve()},workdir={machine.work.resolve()}"
    done = host.attempt(*UNPRIVILEGED, "mount", "-t", "overlay", "overlay", "-o", layers, str(machine.root))
    if done.returncode:
        hint = f"{LABS} must be on an ordinary file system such as ext4 or xfs, not itself an overlay"
        raise UserError(machine.name, "its disk could not be mounted", hint, detail=done.stderr)


def identify(spec: LabSpec, machine: Machine, operator: str) -> bool:
    """Makes the mounted disk this machine's and lets the operator in; whether its address changed.

    Names and keys are written once, at birth: afterwards the machine's files are its administrator's.
    """
    root = machine.root
    if not (machine.upper / "etc/hostname").exists():
        (root / "etc/hosts").write_text(f"127.0.0.1 localhost\n::1 localhost\n{machine.address} {machine.name}\n")
        keys.replace(root / "etc/hostname", f"{machine.name}\n", 0o644)
        if spec.name_server:
            keys.replace(root / "etc/resolv.conf", f"nameserver {spec.name_server}\n", 0o644)
    if not (machine.upper / LOOP_DEVICES).exists():
        (root / LOOP_DEVICES).parent.mkdir(exist_ok=True)
        keys.replace(root / LOOP_DEVICES, LOOP_NODES, 0o644)
    keys.ensure_host_key(root)
    _authorize(root / keys.AUTHORIZED, operator)
    has_moved = _set_address(machine)
    if has_moved or not (machine.upper / package_source.SOURCES).exists():
        for path, text in package_source.apt_files(spec, _suite(root)).items():
            keys.replace(root / path, text, 0o644)
    return has_moved


def unmount(machine: Machine) -> None:
    """Unmounts the machine's root and its disk."""
    while machine.root.is_mount():
        if host.attempt("umount", str(machine.root)).returncode:
            host.run("umount", "--lazy", str(machine.root))
    disk.unmount(machine)


def delete(machine: Machine) -> None:
    """Deletes the machine's whole folder, with its disk."""
    unmount(machine)
    shutil.rmtree(machine.folder)


def exists(machine: Machine) -> bool:
    """Returns whether the machine has been created on this computer."""
    return _record(machine).exists()


def images_used(site: str = "*") -> set[str]:
    """Returns the names of the images that the machines of one lab use, or of all labs."""
    return {record.read_text() for record in LABS.glob(f"{site}/*/image")}


def _record(machine: Machine) -> Path:
    """Returns the file that records the name of the machine's image."""
    return machine.folder / "image"


def _image(machine: Machine) -> Path:
    """Returns the folder of the machine's image."""
    return image.CACHE / _record(machine).read_text()


def _suite(root: Path) -> str:
    """Returns the Debian codename of a root file system."""
    return str(re.findall(r"^VERSION_CODENAME=(\w+)", (root / "usr/lib/os-release").read_text(), re.MULTILINE)[0])


def _authorize(keys_file: Path, operator: str) -> None:
    """Adds the operator's key to the authorized keys, unless it is there."""
    keys_file.parent.mkdir(mode=0o700, exist_ok=True)
    present = keys_file.read_text() if keys_file.exists() else ""
    if operator not in present.splitlines():
        keys.replace(keys_file, f"{present}{operator}\n", 0o600)


def _set_address(machine: Machine) -> bool:
    """Writes the machine's network files, and returns whether they have changed."""
    folder = machine.root / NETWORKS
    files = {folder / name: text for name, text in _networks(machine)}
    if all(path.exists() and path.read_text() == text for path, text in files.items()):
        return False
    for path, text in files.items():
        keys.replace(path, text, 0o644)
    return True


def _networks(machine: Machine) -> Iterator[tuple[str, str]]:
    """Yields (name, text) of the machine's files for systemd-networkd.

    The second network is an interface of its own on the same cable.
    """
    more = [f"MACVLAN={PUBLIC}"] if machine.public else []
    yield "10-colonnade-lab.network", _network("host0", (machine.address,), *more)
    if machine.public:
        yield "10-colonnade-lab-public.netdev", f"[NetDev]\nName={PUBLIC}\nKind=macvlan\n[MACVLAN]\nMode=bridge\n"
        yield "10-colonnade-lab-public.network", _network(PUBLIC, machine.public)


def _network(interface: str, addresses: tuple[str, ...], *more: str) -> str:
    """Returns an interface's file for systemd-networkd.

    The addresses stay while the cable is out, as they do with ifupdown on a real server.
    """
    # IPv6 finds its neighbours from an address of this kind.
    link_local = "ipv6" if any(map(is_ipv6, addresses)) else "no"
    lines = [
        "[Match]",
        f"Name={interface}",
        "[Network]",
        *(f"Address={with_prefix(address)}" for address in addresses),
        "ConfigureWithoutCarrier=yes",
        f"LinkLocalAddressing={link_local}",
        "IPv6AcceptRA=no",
        *more,
    ]
    return "\n".join([*lines, ""])
