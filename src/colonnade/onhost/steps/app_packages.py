"""Checks and installs the Debian packages that apps name. They remove nothing, and their units are masked."""

from __future__ import annotations

import glob
import os
import re
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from contextlib import nullcontext
from difflib import get_close_matches
from typing import NamedTuple, TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import flush
from colonnade.onhost.steps.packages import (
    KEEP,
    SILENT,
    apt,
    apt_with_activity,
    fetch_lists,
    finish_interrupted,
    without_restarts,
)
from colonnade.onhost.steps.read import temporary_lists

OWN_UNITS, DEBIAN_UNITS, CACHE = "/etc/systemd/system", "/usr/lib/systemd/system", "/var/cache/apt"
# Without it, apt takes an unknown name with a dot for a regular expression.
EXACT = ("-o", "APT::Cmd::Pattern-Only=true")
INSTALL = ("--no-install-recommends", "install")
# Their installation alone changes the server's name resolution, its boot, its nightly updates, or the site's nginx.
RECONFIGURE = re.compile(r"systemd-resolved$|resolvconf$|openresolv$|needrestart$|linux-image-|grub-|libnginx-mod-")
# In the listing of `dpkg-deb --contents`. systemd makes a service of each init script.
UNIT = re.compile(
    r"^-.* \./(?:(?:usr/)?lib/systemd/system/([^/\n]+\.(?:service|socket|timer|path))"
    r"|etc/init\.d/([^/\n]+?)(?:\.sh)?)$",
    re.MULTILINE,
)


class Refusal(TypedDict):
    package: str
    problem: str
    hint: str
    detail: str


class Refused(Exception):
    def __init__(self, package: str, problem: str, hint: str, detail: str = "") -> None:
        super().__init__(problem)
        self.refusal = Refusal(package=package, problem=problem, hint=hint, detail=detail)


class Simulation(NamedTuple):
    """What apt would do."""

    new: set[str]
    upgraded: set[str]
    removed: set[str]
    error: str


def check_app_packages(
    names: Sequence[str], of_site: Sequence[str], protected: Sequence[str], keep_lists: bool
) -> Refusal | None:
    """Returns why one of the packages cannot be installed, or None. Changes nothing but apt's lists, if it may.

    `of_site` are the site's own missing packages. Names that begin like one of `protected` must not be upgraded.
    """
    with nullcontext(list[str]()) if keep_lists else temporary_lists() as options:
        update = fetch_lists(apt, "--error-on=any", *options)
        try:
            _choose(names, of_site, protected, options)
        except Refused as refused:
            if update.returncode:
                raise Failed("the lists of packages cannot be fetched", update.stdout) from None
            return refused.refusal
    return None


def install_app_packages(keys: Mapping[str, str], protected: Sequence[str]) -> None:
    """Installs the packages. `keys` has the key of the spec that names each."""
    finish_interrupted()
    update = fetch_lists(lambda *words: apt_with_activity("updating package lists", *words), "--error-on=any")
    try:
        names, new = _choose(list(keys), (), protected, ())
    except Refused as refused:
        refusal = refused.refusal
        if update.returncode:
            raise Failed("the lists of packages cannot be fetched", update.stdout) from None
        raise Failed(f"{keys[refusal['package']]}: {refusal['problem']}", refusal["detail"]) from None
    with tempfile.TemporaryDirectory(prefix="colonnade-", dir=CACHE) as folder, without_restarts():
        os.chmod(folder, 0o755)  # noqa: S103 - apt downloads as a user of its own
        words = (*KEEP, *EXACT, "-o", f"Dir::Cache::archives={folder}", "--no-remove", *INSTALL, *names)
        done = apt_with_activity("downloading packages", "--download-only", *words)
        if done.returncode == 0:
            # Before the packages are unpacked: no crash can leave a unit that starts at the next boot.
            _mask_units(folder, new)
            done = apt_with_activity("installing packages", *words)
        if done.returncode:
            raise Failed(f"apt-get could not install {' '.join(keys)}", done.stdout)


def _choose(
    names: Sequence[str], of_site: Sequence[str], protected: Sequence[str], options: Sequence[str]
) -> tuple[list[str], set[str]]:
    """Returns the real packages for the names, and all packages that are new with them. Raises Refused."""
    real = [real_name(name, options) for name in names]
    before, after = _simulate(of_site, options), _simulate([*of_site, *real], options)
    # The site's own step reports what is wrong with the site's packages.
    if not before.error and _objection(before, after, protected):
        for count, name in enumerate(names, 1):
            simulation = _simulate([*of_site, *real[:count]], options)
            if objection := _objection(before, simulation, protected):
                raise Refused(name, f"{name} {objection[0]}", objection[1], simulation.error)
    return real, after.new - before.new


def _objection(before: Simulation, after: Simulation, protected: Sequence[str]) -> tuple[str, str] | None:
    """Returns what is wrong with the difference between two simulations, and what to try."""
    instead = "take it out, or run the app from a Dockerfile"
    if after.error:
        return "cannot be installed beside the server's other packages", instead
    if removed := sorted(after.removed - before.removed):
        return f"would remove {', '.join(removed)}", instead
    if intruders := sorted(filter(RECONFIGURE.match, after.new - before.new)):
        return f"would change the server's own setup, through {', '.join(intruders)}", instead
    if upgraded := sorted(name for name in after.upgraded - before.upgraded if name.startswith(tuple(protected))):
        return f"would upgrade {', '.join(upgraded)} while the site uses it", "colonnade patch first"
    return None


def _simulate(names: Sequence[str], options: Sequence[str]) -> Simulation:
    """Returns what apt would install, upgrade and remove for these packages."""
    if not names:
        return Simulation(set(), set(), set(), "")
    status, output = run_apt("apt-get", "-q", *options, "--simulate", *INSTALL, *names)
    patterns = (r"^Inst ([^\s:]+)\S* \(", r"^Inst ([^\s:]+)\S* \[", r"^Remv ([^\s:]+)")
    new, upgraded, removed = (set(re.findall(pattern, output, re.MULTILINE)) for pattern in patterns)
    error = "\n".join(line for line in output.splitlines() if line.startswith((" ", "E:")))
    return Simulation(new, upgraded, removed, (error or f"apt-get ended with status {status}") if status else "")


def real_name(name: str, options: Sequence[str]) -> str:
    """Returns the name, or for a virtual or renamed package the package that provides it. Raises Refused."""
    _, description = run_apt("apt-cache", *options, "showpkg", name)
    if re.search(rf"^Package: {re.escape(name)}\nVersions: *\n\S", description, re.MULTILINE):
        return name
    providers = sorted(set(re.findall(r"^(\S+) \S+ \(=", description.partition("Reverse Provides:")[2], re.MULTILINE)))
    # Debian 13 has added t64 to the names of many libraries.
    if len(providers) == 1 or f"{name}t64" in providers:
        return providers[0] if len(providers) == 1 else f"{name}t64"
    if providers:
        raise Refused(name, f"{name} stands for several packages", f"name one of {', '.join(providers)}")
    similar = get_close_matches(name, run_apt("apt-cache", *options, "pkgnames", name[:3])[1].split(), 1, 0.75)
    hint = f"did you mean {similar[0]}?" if similar else f"find Debian's name for it: apt-cache search {name}"
    raise Refused(name, f"Debian has no package {name}", hint)


def run_apt(program: str, *words: str) -> tuple[int, str]:
    """Runs an apt program without questions, and returns its status and output."""
    done = run([program, *EXACT, *words], env={**os.environ, **SILENT})
    return done.returncode, done.stdout


def _mask_units(archives: str, packages: set[str]) -> None:
    """Masks the units in the packages' archives, but none that the server has already."""
    for package in sorted(packages):
        paths = glob.glob(f"{archives}/{package}_*.deb")
        if not paths:
            raise Failed(f"the archive of {package} cannot be searched for services")
        mask(new_units(paths[0]))


def new_units(archive: str) -> set[str]:
    """Returns the units in a package's archive that the server does not have yet."""
    listing = run(["dpkg-deb", "--contents", archive])
    if listing.returncode:
        raise Failed(f"{os.path.basename(archive)} cannot be searched for services", listing.stdout)
    units = {unit or f"{script}.service" for unit, script in UNIT.findall(listing.stdout)}
    return {unit for unit in units if not _exists(unit)}


def _exists(unit: str) -> bool:
    return any(os.path.lexists(f"{folder}/{unit}") for folder in (OWN_UNITS, DEBIAN_UNITS))


def mask(units: Iterable[str]) -> None:
    for unit in units:
        os.symlink("/dev/null", f"{OWN_UNITS}/{unit}")
    flush(OWN_UNITS)
