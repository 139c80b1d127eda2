"""One way in which a project is deployed, such as its Procfile with app.json, or a compose file with its Dockerfile."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from colonnade.init.formats.dockerfile_syntax import Stage, read_stages
from colonnade.init.project.documents import read_text


@dataclass(frozen=True, slots=True)
class Deployment:
    """The files that `init` reads. A project that declares no deployment has none."""

    root: Path
    files: tuple[str, ...] = ()
    """By their paths from the project's folder. The first names the deployment, and counts where two disagree."""
    dockerfile: str | None = None
    """The project's Dockerfile, if the app runs in its image."""
    context: str = "."
    """The folder from which the image is built."""
    target: str = ""
    """The Dockerfile's stage that runs; empty for the last."""
    image: str = ""
    """The name of a ready image that runs instead."""
    others: tuple[str, ...] = ()
    """The first files of the project's other deployments."""

    @property
    def has_image(self) -> bool:
        return bool(self.dockerfile or self.image)

    def text(self, name: str) -> str:
        """Returns the text of a file; empty if the file is not of this deployment."""
        return read_text(self.root / name) if name in self.files else ""

    def stage(self) -> Stage:
        """Returns the Dockerfile's stage that runs; empty without a Dockerfile. Raises UserError for its syntax."""
        stages = read_stages(read_text(self.root / self.dockerfile), self.dockerfile) if self.dockerfile else {}
        return stages.get(self.target.lower()) or next(reversed(stages.values()), [])
