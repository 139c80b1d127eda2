"""What the Dockerfiles that `init` writes have in common."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from colonnade.init.declarations import Declaration, FileRead, Key, NewFile, Note
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.heroku import SLUGIGNORE, slug_patterns

HEAD = "# The app's image, from `colonnade init`. You can edit this file."
NOT_COPIED = (".git", "**/.env", "**/.env.*", ".envs", ".colonnade", "colonnade*.toml", "colonnade*.age")
INSTALLED = ("**/node_modules", "**/.venv", "**/__pycache__")


def apt_install(packages: Sequence[str]) -> list[str]:
    """Returns the instruction that installs Debian packages; none for no packages."""
    names = " ".join(dict.fromkeys(packages))
    return [f"RUN apt-get update && apt-get install -y --no-install-recommends {names}"] if names else []


def new_image(deployment: Deployment, lines: Sequence[str], ignored: Sequence[str]) -> Iterator[Declaration]:
    """Yields a new Dockerfile with its key. `ignored` are more lines for its .dockerignore."""
    name = "colonnade.Dockerfile" if (deployment.root / "Dockerfile").exists() else "Dockerfile"
    yield NewFile(name, "".join(f"{line}\n" for line in (HEAD, *lines)))
    yield Key("file", name, "init", "dockerfile", name)
    # A pattern without a slash matches only at the top of a build's folder.
    slug = (line.lstrip("/") if "/" in line.rstrip("/") else f"**/{line}" for line in slug_patterns(deployment))
    yield NewFile(".dockerignore", "".join(f"{pattern}\n" for pattern in (*NOT_COPIED, *INSTALLED, *ignored, *slug)))
    if SLUGIGNORE in deployment.files:
        yield FileRead(SLUGIGNORE, SLUGIGNORE)
        if (deployment.root / ".dockerignore").exists():
            yield Note(f"add the lines of {SLUGIGNORE} to .dockerignore")
