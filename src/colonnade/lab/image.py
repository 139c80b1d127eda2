"""The base image of a lab's machines: one Debian with every package installed and no daemon enabled, or a bare one."""

from __future__ import annotations

import fcntl
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from colonnade.errors import UserError
from colonnade.lab import apt_sources as mirror
from colonnade.lab import host

CACHE = Path("/var/cache/colonnade/images")
SUITE = "trixie"
FILES = Path(__file__).parent / "files"
"""Files of every machine, at the paths they have there."""
BASE = ("ca-certificates", "dbus", "iproute2", "openssh-server", "procps", "python3", "sudo", "systemd", "systemd-sysv")
"""No libpam-systemd: a login would start a session manager for root each time. sudo: as rented servers have it."""
OF_CLOUD_IMAGES = ("dbus", "libpam-systemd", "systemd-resolved", "systemd-timesyncd")
BARE = ("iproute2", "openssh-server", "python3", "systemd", "systemd-sysv", *OF_CLOUD_IMAGES)
"""All packages of a bare image. iproute2: every server has it for its network."""
BARE_FILES = Path(__file__).parent / "bare_files"
"""What a bare machine has in addition to FILES."""
AS_RENTED = (
    "unmask systemd-logind.service",
    "mask systemd-networkd-wait-online.service",
    "enable late-address.service systemd-resolved.service systemd-timesyncd.service",
)
"""What systemctl does last in a bare image."""
NOT_ON_SERVERS = ("etc/postgresql-common", "etc/systemd/system-preset")
"""Of FILES. A bare image lacks them, so packages enable their units and create clusters as on a rented server."""
MASKED = ("console-getty.service", "getty.target", "systemd-logind.service")
STAGES = ("I: running apt-get update", "I: downloading", "I: extracting", "I: installing", "I: cleaning")
"""What mmdebstrap says of its progress that a user wants to hear."""
UNKNOWN = re.compile(r"Unable to locate package (\S+)|Package '(\S+)' has no installation candidate")
PREFIX = 8
"""Digits of an image's name that say how it was made, and of those that say with which packages."""
RECIPE = 1
"""Raised when this module changes what an image is."""
SPACE = 2_000_000_000
"""Bytes: 1 GB of image, and as much again of archives while it is made."""
PART = ".part"
"""Suffix of an incomplete image."""
KEPT = 2
"""Images kept although no machine uses them: the current one and the one before an upgrade."""
RECENT, KEPT_IF_RECENT = 7 * 86400, 12
"""More are kept while their last use is at most so many seconds ago: sites with other packages take turns."""


def key(packages: Sequence[str], suite: str = SUITE) -> str:
    """Returns the name of the image with these packages. The same contents give the same name.

    Images that differ in their packages alone have the same beginning.
    """
    digest = hashlib.sha256(f"{RECIPE} {suite} {BASE} {MASKED}".encode())
    for path in sorted(p for p in FILES.rglob("*") if p.is_file()):
        digest.update(f"{path.relative_to(FILES)} ".encode() + path.read_bytes())
    return digest.hexdigest()[:PREFIX] + hashlib.sha256(str(sorted(packages)).encode()).hexdigest()[:PREFIX]


def ensure(packages: Sequence[str], log: host.Log, suite: str = SUITE, used: Iterable[str] = ()) -> Path:
    """Returns the image's root folder. An image that is not in the cache is built first, which takes a minute.

    An image with these packages and others will do, first of all one in `used`, which the lab's machines use. A new
    image is a copy of the fullest one with the missing packages on top, so that one image comes to serve all specs.
    Raises UserError when the disk is full or the mirror fails.
    """
    if (image := find(packages, suite, used)) is None:
        CACHE.mkdir(parents=True, exist_ok=True)
        with _only_builder():
            if (image := find(packages, suite)) is None:
                image = CACHE / key(packages, suite)
                _build(image, packages, log, suite)
    os.utime(image)
    return image


def find(packages: Sequence[str], suite: str = SUITE, used: Iterable[str] = ()) -> Path | None:
    """Returns an image in the cache that has these packages, or None."""
    holding = [] if packages == BARE else [image for image in _full_images(suite) if _installed(image) >= {*packages}]
    exact = CACHE / key(packages, suite)
    preferred = (*(image for image in holding if image.name in used), *([exact] if exact.is_dir() else []), *holding)
    return next(iter(preferred), None)


def _full_images(suite: str) -> list[Path]:
    """Returns the suite's images but the bare one, by their number of packages, the fullest first."""
    images = (path for path in CACHE.glob("*") if is_same_system(path.name, suite) and path.suffix != PART)
    full = (image for image in images if image.name != key(BARE, suite))
    return sorted(full, key=lambda image: (-len(_installed(image)), image.name))


def is_same_system(name: str, suite: str) -> bool:
    """Returns whether the image with this name differs from a new one of the suite in its packages at most."""
    return name[:PREFIX] == key((), suite)[:PREFIX]


def _installed(image: Path) -> set[str]:
    """Returns the names of the packages in an image."""
    return {path.stem.partition(":")[0] for path in image.glob("var/lib/dpkg/info/*.list")}


def prune(used: set[str]) -> None:
    """Deletes images that no machine uses, except the newest; later, if one is being built just now."""
    with suppress(BlockingIOError), _only_builder(fcntl.LOCK_NB):
        for rank, image in enumerate(_newest_first()):
            is_recent = time.time() - image.stat().st_mtime < RECENT
            if rank >= (KEPT_IF_RECENT if is_recent else KEPT) and image.name not in used:
                # Out of sight first: an interruption must not leave half an image under a good name.
                image.rename(image.with_suffix(PART))
        for part in CACHE.glob(f"*{PART}"):
            shutil.rmtree(part)


def _newest_first() -> list[Path]:
    """Returns the finished images in the cache, the most recently used first."""
    images = (path for path in CACHE.iterdir() if path.is_dir() and path.suffix != PART)
    return sorted(images, key=lambda path: path.stat().st_mtime, reverse=True)


@contextmanager
def _only_builder(how: int = 0) -> Iterator[None]:
    """Holds the lock for building images. A second command waits, and then finds the image made."""
    descriptor = os.open(CACHE, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | how)
        yield
    finally:
        os.close(descriptor)


def _build(image: Path, packages: Sequence[str], log: host.Log, suite: str) -> None:
    """Builds an image in a temporary folder, from scratch or on top of another image, and then renames it."""
    host.require_space(CACHE, SPACE, "the machines' image")
    part = image.with_suffix(PART)
    shutil.rmtree(part, ignore_errors=True)
    began = time.monotonic()
    base = None if packages == BARE else next(iter(_full_images(suite)), None)
    if base:
        log(f"image: adding {' '.join(sorted({*packages} - _installed(base)))}")
    command = _command(part, packages, suite, base)
    _mmdebstrap(part, command, lambda line: log(f"image: {line} ({time.monotonic() - began:.0f} s)"))
    _finish(part)
    for folder in NOT_ON_SERVERS if packages == BARE else ():
        shutil.rmtree(part / folder)
    part.rename(image)
    log(f"image: ready ({time.monotonic() - began:.0f} s)")


def _mmdebstrap(part: Path, command: list[str], log: host.Log) -> None:
    """Runs mmdebstrap, and logs its stages. If it fails, the folder is removed and UserError raised."""
    lines: list[str] = []
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, env=host.environment()
    ) as process:
        for line in process.stderr or ():
            lines.append(line.rstrip())
            if line.startswith(STAGES):
                log(line[3:].strip().rstrip("."))
    if process.returncode:
        shutil.rmtree(part, ignore_errors=True)
        raise _failure(lines)


def _failure(lines: list[str]) -> UserError:
    """Returns the error for the output of a build that has failed."""
    output, detail = "\n".join(lines), host.last_lines(lines)
    if "No space left on device" in output:
        return UserError("image", "the disk is full", f"free some gigabytes in {CACHE}", detail=detail)
    unknown = dict.fromkeys(name for names in UNKNOWN.findall(output) for name in names if name)
    if unknown and "Failed to fetch" not in output:
        hint = "take out the key of the spec that needs it, such as a version of PostgreSQL or an extension"
        return UserError("image", f"the machines' Debian has no package {', '.join(unknown)}", hint, detail=detail)
    if "NO_PUBKEY" in output or "Missing key" in output:
        hint = f"install {mirror.KEYRING.stem} of Debian 12 or later"
        return UserError("image", f"{mirror.KEYRING} lacks the key that signs the mirror", hint, detail=detail)
    hint = "correct what mmdebstrap reports below, and run the command again"
    if "Failed to fetch" in output:
        hint = "check that this computer reaches the mirror below, with the same proxy as for `apt-get update`"
    return UserError("image", "Debian could not be installed into the image", hint, detail=detail)


def _command(part: Path, packages: Sequence[str], suite: str, base: Path | None) -> list[str]:
    """Returns the mmdebstrap command that builds the image."""
    folders = " ".join(f"{shlex.quote(str(path))}/." for path in (FILES, *([BARE_FILES] if packages == BARE else [])))
    copy = f'cp -r --no-preserve=ownership,mode {folders} "$1"'
    included = BARE if packages == BARE else sorted({*BASE, *packages})
    # mmdebstrap does not read by itself what apt needs for this computer's mirror, such as a proxy and certificates.
    settings = mirror.host_settings("Acquire::http", "Acquire::https", *mirror.DATE_CHECKS)
    first = ["--variant=apt", f"--include={','.join(included)}", f"--essential-hook={copy}"]
    options = [
        *(_on_top(base, packages) if base else first),
        '--customize-hook=chroot "$1" systemctl preset-all',
        f'--customize-hook=chroot "$1" systemctl mask {" ".join(MASKED)}',
        *(f'--customize-hook=chroot "$1" systemctl {words}' for words in AS_RENTED if packages == BARE),
        *(f"--aptopt={line}" for line in settings),
    ]
    # In a mount namespace of its own: were it killed, what it mounts into the image would stay and be deleted with it.
    return [
        "unshare",
        "--mount",
        "mmdebstrap",
        *options,
        suite,
        str(part),
        *mirror.image_sources(mirror.host_sources(), suite),
    ]


def _on_top(base: Path, packages: Sequence[str]) -> list[str]:
    """Returns the options with which mmdebstrap adds to a copy of an image. Machines may run on the image itself."""
    missing = shlex.join(sorted({*packages} - _installed(base)))
    # This computer's apt, as for a new image: the image's own lacks its proxy and certificates.
    dpkg = "-o Dir::Bin::dpkg=env -o DPkg::Options::=--unset=TMPDIR -o DPkg::Options::=dpkg"
    apt = f'APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get {dpkg} -o DPkg::Chroot-Directory="$1"'
    # The mirror may have changed since.
    sources, aside = '"$1/etc/apt/sources.list"', '"$1/sources.list"'
    return [
        "--variant=custom",
        f'--setup-hook=mv {sources} {aside} && cp -a {shlex.quote(str(base))}/. "$1" && mv {aside} {sources}',
        f"--customize-hook={apt} --yes install {missing}",
    ]


def _finish(part: Path) -> None:
    """Takes away what each machine must have of its own."""
    for path in (*part.glob("etc/ssh/ssh_host_*"), *part.glob("etc/apt/apt.conf.d/*mmdebstrap")):
        path.unlink()
    (part / "etc/hostname").unlink(missing_ok=True)
    (part / "etc/machine-id").write_text("")
    for folder in ("etc", "var"):
        # systemd would rebuild its caches at each machine's first boot: 0.1 s.
        (part / folder / ".updated").touch()
