"""How a program of an image starts: its configuration (ENTRYPOINT, CMD, ENV, WORKDIR) as two shell scripts."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

from colonnade.build.archive import Member
from colonnade.build.image_tree import ImageTree
from colonnade.components.app.api import WRITABLE
from colonnade.model.container_image import BUSYBOX, ENTER, SHELL
from colonnade.model.scripts import shell_lines

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
"""Where the image sets none, as docker has it."""
VARIABLE = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
INITIAL = "/.colonnade/writable"

"""What the program changes. The release has links to there, and the initial content in INITIAL."""

# For the next deploy to read.
RELEASE_TEXT = 'echo "$COLONNADE_RELEASE" >"$HOME/.release"\n'
OUTPUT = re.compile(rb"/dev/std(?:out|err)\b|/proc/self/fd/[12]\b")
SETTINGS = ("etc/", "usr/local/etc/", "usr/local/bin/")
"""Where images have settings and entry points, besides the root folder."""
SMALL = 1 << 16


@dataclass(frozen=True, slots=True)
class ImageConfig:
    """What a Dockerfile says about the program."""

    entrypoint: tuple[str, ...]
    command: tuple[str, ...]
    env: tuple[tuple[str, str], ...]
    folder: str
    volumes: tuple[str, ...]
    stop_signal: str = ""
    """Of the image's own program, without SIG. Empty for SIGTERM."""

    @classmethod
    def read(cls, document: dict[str, Any], entrypoint: str | None) -> ImageConfig:
        """Reads the engine's description of an image. `entrypoint` replaces the image's."""
        config = document.get("Config") or {}
        pairs = (pair.partition("=") for pair in config.get("Env") or ())
        given = config.get("Entrypoint") or () if entrypoint is None else shlex.split(entrypoint)
        signal = re.sub(r"^SIG|[^A-Z0-9+-]", "", str(config.get("StopSignal") or "").upper())
        return cls(
            entrypoint=tuple(given),
            command=tuple(config.get("Cmd") or ()),
            env=tuple((name, value) for name, _, value in pairs),
            folder=config.get("WorkingDir") or "/",
            volumes=tuple(config.get("Volumes") or ()),
            stop_signal="" if signal in ("TERM", "15") or entrypoint is not None else signal,
        )

    def absolute(self, path: str) -> str:
        """Returns the path as the tree names it. Relative paths count from WORKDIR."""
        return str(PurePosixPath("/", self.folder, path)).strip("/")

    def run_script(self, tree: ImageTree) -> str:
        """Returns the script that starts a command through the ENTRYPOINT, or CMD if there are no arguments."""
        output = _lines("pipe-output") if self.opens_output(tree) else ""
        default = f"[ $# -gt 0 ] || set -- {shlex.join(self.command)}\n" if self.command else ""
        start = shlex.join((ENTER, *self.entrypoint))
        if not self.stop_signal:
            return f'#!{SHELL}\n{default}{RELEASE_TEXT}{output}exec {start} "$@"\n'
        # Other programs get SIGTERM: a queue's worker would ignore Apache's SIGWINCH.
        stopper = (BUSYBOX, "sh", "-c", _lines("stop-signal", SIGNAL=self.stop_signal), "stop-signal")
        own = f"[ $# -gt 0 ] || exec {shlex.join((*stopper, ENTER, *self.entrypoint, *self.command))}\n"
        return f'#!{SHELL}\n{RELEASE_TEXT}{output}{own}exec {start} "$@"\n'

    def opens_output(self, tree: ImageTree) -> bool:
        """Returns whether something in the image opens its output by name, as nginx, Apache and PHP-FPM do."""
        if OUTPUT.search(" ".join((*self.entrypoint, *self.command)).encode()):
            return True
        return any(
            OUTPUT.search(member.target.encode() if member.target else small_text(member))
            for name, member in tree.members.items()
            if member.target or name.startswith(SETTINGS) or "/" not in name
        )

    def enter_script(self) -> str:
        """Returns the script that runs a command in the image's folder, with the image's variables where the site sets
        none.
        """
        odd = [f"{name}={value}" for name, value in self.env if not VARIABLE.fullmatch(name)]
        start = f"exec {BUSYBOX} env {shlex.join(odd)}" if odd else "exec"
        exports = "".join(f"{line}\n" for line in self._exports())
        copy = _lines("copy-writable", INITIAL=INITIAL, WRITABLE=WRITABLE)
        return f'#!{SHELL}\n{exports}{copy}cd {shlex.quote(self.folder)} || exit 1\n{start} "$@"\n'

    def _exports(self) -> Iterator[str]:
        """Yields shell lines that export the image's variables. A variable that is set stays, except PATH."""
        variables = {"PATH": PATH, **dict(self.env)}
        for name, value in variables.items():
            if name == "PATH":
                yield f"export PATH={shlex.quote(value)}"
            elif VARIABLE.fullmatch(name):
                yield f'[ -n "${{{name}+x}}" ] || export {name}={shlex.quote(value)}'


def _lines(name: str, **constants: str) -> str:
    return shell_lines("build", name, BUSYBOX=BUSYBOX, **constants)


def small_text(member: Member) -> bytes:
    is_small = isinstance(member.content, Path) and member.content.stat().st_size <= SMALL
    return member.read() if is_small else b""
