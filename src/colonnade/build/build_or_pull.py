"""Where an app's image comes from: its Dockerfile, this computer, or a registry."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from colonnade.build import container_engine as engines
from colonnade.build.build_context import build_context
from colonnade.build.container_engine import Engine
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.container_image import ContainerImage

ACROSS = "BUILDPLATFORM"
"""A Dockerfile with this argument compiles for other processors without an emulator."""


def build_or_pull(
    app: App, image: ContainerImage, machine: str, cache: Path, secrets: dict[str, str], log: Callable[[str], None]
) -> tuple[Engine, dict[str, Any]]:
    """Builds or finds the image. Returns the engine that has it, and the engine's description of it."""
    where, platform = image.key(app.spec_name), engines.PLATFORMS.get(machine, machine)
    if image.dockerfile:
        engine, name = _build(app, image, machine, cache, secrets, log)
    else:
        engine, name = _find(image, where, machine, platform)
    document = engine.describe(name, platform) or {}
    if (given := document.get("Architecture")) != platform:
        text = f"the image is for {given} processors, and the servers have {platform}"
        hint = f"build it with --platform=linux/{platform}" if image.dockerfile else "name one that is made for both"
        raise UserError(where, text, hint)
    return engine, document


def check_image(app: App, image: ContainerImage, machine: str) -> None:
    """Raises UserError if this computer could not build the image. Builds nothing."""
    where = image.key(app.spec_name)
    engines.installed(where)
    if image.dockerfile:
        engines.require_platform(where, machine, _builds_across(app, image))


def _build(
    app: App,
    image: ContainerImage,
    machine: str,
    cache: Path,
    secrets: dict[str, str],
    log: Callable[[str], None],
) -> tuple[Engine, str]:
    """Builds the app's Dockerfile. Returns the engine and the image's ID."""
    where = image.key(app.spec_name)
    engine = engines.installed(where)[0]
    options = [f"--tag=localhost/colonnade-{app.name}", f"--file={app.path / str(image.dockerfile)}"]
    options += engines.require_platform(where, machine, _builds_across(app, image))
    options += [f"--target={image.target}"] if image.target else []
    options += [f"--build-arg={name}={value}" for name, value in image.build_args]
    with (
        build_context(app.path, str(image.dockerfile), cache) as context,
        engines.secret_options(secrets) as secret,
        TemporaryDirectory(prefix="colonnade-") as folder,
    ):
        identity = Path(folder, "id")
        engine.run(where, "build", *options, *secret, f"--iidfile={identity}", str(context), log=log)
        return engine, identity.read_text().strip()


def _builds_across(app: App, image: ContainerImage) -> bool:
    return ACROSS in (app.path / str(image.dockerfile)).read_text(errors="replace")


def _find(image: ContainerImage, where: str, machine: str, platform: str) -> tuple[Engine, str]:
    """Finds the image on this computer, or else in its registry. A copy for other processors does not count."""
    candidates, name = engines.installed(where), str(image.name)
    for engine in candidates:
        if (engine.describe(name, platform) or {}).get("Architecture") == platform:
            return engine, name
    options = engines.require_platform(where, machine, builds_across=True)
    candidates[0].run(where, "pull", *options, name)
    return candidates[0], name
