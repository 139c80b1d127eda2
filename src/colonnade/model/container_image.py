"""The container image whose files an application runs in."""

from __future__ import annotations

from dataclasses import dataclass

COMMANDS = "/.colonnade"
"""In the image: programs that start others as the image's own configuration says."""
RUN = f"{COMMANDS}/run"
"""Runs its arguments through the image's ENTRYPOINT; its CMD when there are none."""
ENTER = f"{COMMANDS}/enter"
"""Runs its arguments with the image's ENV and WORKDIR."""
SHELL = f"{COMMANDS}/sh"
"""The image's own shell; busybox in an image without one."""
BUSYBOX = f"{COMMANDS}/busybox"
SHELL_PACKAGE = "busybox-static"
"""It has the latter."""


@dataclass(frozen=True, slots=True)
class ContainerImage:
    """Built from `dockerfile`, or found by its `name`. Exactly one of the two is set."""

    name: str | None = None
    dockerfile: str | None = None
    """Relative to the application's folder."""
    target: str | None = None
    """Stage of the Dockerfile."""
    build_args: tuple[tuple[str, str], ...] = ()
    build_secrets: tuple[str, ...] = ()
    """Names of secrets that the build can read, and that are not in the image."""
    entrypoint: str | None = None
    """In place of ENTRYPOINT; empty for none."""
    writable: tuple[str, ...] = ()
    """Files and folders that the program changes. Each start begins with the image's content."""
    env_files: tuple[str, ...] = ()
    """The files of variables that the image may have."""

    def key(self, app: str) -> str:
        """Returns the key of the spec that names the image, such as `apps.web.dockerfile`."""
        return f"apps.{app}.{'dockerfile' if self.dockerfile else 'image'}"
