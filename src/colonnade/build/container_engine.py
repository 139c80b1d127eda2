"""podman or docker on the operator's computer: builds images and hands out their files."""

from __future__ import annotations

import json
import os
import platform
import re
import shutil
import subprocess
import tarfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import IO, Any

from colonnade.build.failed_output import shown
from colonnade.errors import UserError

ENGINES = ("podman", "docker")
"""The first needs no daemon. Both give the same files."""
PLATFORMS = {"x86_64": "amd64", "aarch64": "arm64", "arm64": "arm64", "AMD64": "amd64"}
"""As images name them, by the kernel's name for the processor."""
EMULATORS = "/proc/sys/fs/binfmt_misc"
"""Of Linux, which runs programs for other processors with them."""
STEP = re.compile(r"^(?:(?i:step) \d+/\d+ ?: |#\d+ \[[^\]]*\d+/\d+\] )(.*)")
"""A line of podman or docker that begins a step of the Dockerfile."""
BUILDKIT_SINCE = 23
"""An earlier docker, as Debian 12 has it, uses BuildKit only when asked. Build secrets and `RUN --mount` need it."""


@dataclass(frozen=True, slots=True)
class Engine:
    program: str

    def ask(self, *words: str) -> str | None:
        """Runs the engine and returns its output, or None if it fails."""
        done = subprocess.run((self.program, *words), capture_output=True, text=True, check=False)
        return done.stdout if done.returncode == 0 else None

    def run(self, where: str, *words: str, log: Callable[[str], None] = lambda _: None) -> None:
        """Runs the engine, and logs each step of a Dockerfile as it begins.

        A failure raises UserError with the output.
        """
        lines = list[str]()
        with subprocess.Popen(
            (self.program, *words),
            env={**self._default_variables(), **os.environ},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
        ) as process:
            for line in process.stdout or ():
                lines.append(line)
                if step := STEP.match(line):
                    log(step[1].rstrip())
        if process.returncode:
            raise UserError(
                where,
                f"{self.program} {words[0]} failed",
                hint_for("".join(lines), self.program, words[0]),
                detail=shown(lines),
            )

    def _default_variables(self) -> dict[str, str]:
        """Turns BuildKit on for an older docker. A later docker without its plugin buildx would then build nothing."""
        version = re.search(r"\d+", self.ask("--version") or "") if self.program == "docker" else None
        return {"DOCKER_BUILDKIT": "1"} if version and int(version[0]) < BUILDKIT_SINCE else {}

    def describe(self, image: str, platform: str) -> dict[str, Any] | None:
        """Returns the image's id, processor and configuration, or None if this engine does not have the image.

        `Reference` is added: the words by which `files` finds it.
        """
        if not (answer := self.ask("image", "inspect", image)):
            return None
        document = json.loads(answer)[0]
        # With containerd's store one name stands for several processors, and docker describes this computer's.
        words = (f"--platform=linux/{platform}", image)
        if document.get("Architecture") != platform and (answer := self.ask("image", "inspect", *words)):
            return {**json.loads(answer)[0], "Reference": words}
        return {**document, "Reference": (document["Id"],)}

    @contextmanager
    def files(self, reference: Sequence[str], where: str) -> Iterator[IO[bytes]]:
        """Gives a tar archive of all files of the image."""
        # It is never started; an image without CMD needs a command all the same.
        container = (self.ask("create", "--network=host", *reference, "true") or "").strip()
        if not container:
            hint = f"try {self.program} create {' '.join(reference)} true"
            raise UserError(where, f"{self.program} cannot open the image", hint)
        try:
            with subprocess.Popen((self.program, "export", container), stdout=subprocess.PIPE) as process:
                if process.stdout:
                    yield process.stdout
            if process.returncode:
                raise tarfile.ReadError("the archive is truncated")
        except tarfile.ReadError as error:
            text = f"{self.program} could not read the image to its end"
            raise UserError(where, text, "is the disk full?", detail=str(error)) from error
        finally:
            self.ask("rm", container)


def hint_for(output: str, program: str, verb: str) -> str:
    if "exec format error" in output.lower():
        return emulator_hint()
    if "error running container" in output:
        return "if this computer is a container itself, as in CI, run export BUILDAH_ISOLATION=chroot first"
    if "requires BuildKit" in output or "unknown flag: --secret" in output:
        return "this Dockerfile needs BuildKit: apt install docker-buildx, and do not set DOCKER_BUILDKIT=0"
    if "Cannot connect to the Docker daemon" in output:
        return "start docker, or install podman, which needs no daemon"
    return (
        f"run {program} build in the app's folder to see it all"
        if verb == "build"
        else f"see whether {program} is logged in there"
    )


def installed(where: str) -> tuple[Engine, ...]:
    """Returns the container engines on this computer. Raises if there is none."""
    engines = tuple(Engine(program) for program in ENGINES if shutil.which(program))
    if not engines:
        hint = "install one: apt install podman, or Docker Desktop on a Mac; servers need neither"
        raise UserError(where, "an image needs podman or docker on this computer, and neither is here", hint)
    return engines


def require_platform(where: str, machine: str, builds_across: bool) -> tuple[str, ...]:
    """Returns the options that build an image for the servers' processor.

    Raises UserError if this computer cannot run programs for that processor.

    `builds_across`: the Dockerfile compiles for other processors itself.
    """
    target_platform = PLATFORMS.get(machine, machine)
    local_platform = PLATFORMS.get(platform.machine(), platform.machine())
    if target_platform == local_platform:
        return ()
    # Docker Desktop brings its own emulator.
    emulated = platform.system() != "Linux" or Path(EMULATORS, f"qemu-{machine}").exists()
    if not emulated and not builds_across:
        text = f"the servers have {target_platform} processors, which this {local_platform} computer cannot emulate"
        raise UserError(where, text, emulator_hint())
    return (f"--platform=linux/{target_platform}",)


def emulator_hint() -> str:
    return "apt install qemu-user-static binfmt-support, or build on a computer with the servers' processor"


@contextmanager
def secret_options(secrets: dict[str, str]) -> Iterator[tuple[str, ...]]:
    """Gives the options that pass secrets to a build, in files that only this user can read and that are removed
    afterwards.
    """
    with TemporaryDirectory(prefix="colonnade-") as folder:
        for name, value in secrets.items():
            path = Path(folder, name)
            path.touch(0o600)
            path.write_text(value)
        yield tuple(f"--secret=id={name},src={folder}/{name}" for name in secrets)
