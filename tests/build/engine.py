"""podman in tests: a program of that name that has one image, made of real files."""

from __future__ import annotations

import io
import json
import tarfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

PROGRAM = """\
#!/bin/sh
PATH=/usr/bin:/bin
echo "$@" >>"{folder}/calls"
case "$1 $2" in
"image inspect")
    case $3 in --platform=*) file=platform.json ;; *) file=inspect.json ;; esac
    [ -f "{folder}/$file" ] && cat "{folder}/$file" ;;
create*) echo container ;;
export*) cat "{folder}/files.tar" ;;
build*|pull*)
    cat "{folder}/output"
    for word; do case $word in --iidfile=*) echo sha256:1 >"${{word#--iidfile=}}" ;; esac; done
    [ "$1" = pull ] || (cd "$word" && find . ! -type d | sort >"{folder}/context")
    [ ! -f "{folder}/fails" ] || exit 1
    [ ! -f "{folder}/remote.json" ] || mv "{folder}/remote.json" "{folder}/inspect.json" ;;
esac
"""


@dataclass
class FakeEngine:
    """`files` are contents by path; a link is `-> TARGET`, an executable file ends in `*`, a folder in `/`."""

    folder: Path
    files: dict[str, str] = field(default_factory=dict)
    config: dict[str, Any] = field(default_factory=dict)
    architecture: str = "amd64"
    size: int = 0
    """As its description says."""

    def install(self, name: str = "podman") -> Path:
        """Its folder, for PATH."""
        programs = self.folder / "bin"
        programs.mkdir(parents=True, exist_ok=True)
        (programs / name).write_text(PROGRAM.format(folder=self.folder))
        (programs / name).chmod(0o755)
        (self.folder / "output").touch()
        self.write("1")
        return programs

    def write(self, identity: str) -> None:
        """Its image from now on."""
        document = {"Id": identity, "Architecture": self.architecture, "Size": self.size, "Config": self.config}
        (self.folder / "inspect.json").write_text(json.dumps([document]))
        (self.folder / "files.tar").write_bytes(archive(self.files))

    @property
    def calls(self) -> list[str]:
        return (self.folder / "calls").read_text().splitlines()


def archive(files: Mapping[str, str]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, text in files.items():
            info = tarfile.TarInfo(name.rstrip("*/"))
            info.mode = 0o755 if name[-1] in "*/" else 0o600
            if name.endswith("/"):
                info.type = tarfile.DIRTYPE
            elif text.startswith("-> "):
                info.type, info.linkname = tarfile.SYMTYPE, text.removeprefix("-> ")
            info.size = 0 if info.type != tarfile.REGTYPE else len(text.encode())
            tar.addfile(info, io.BytesIO(text.encode()))
    return buffer.getvalue()
