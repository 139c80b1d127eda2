"""What git knows of a spec, or of an app's folder. Without git, or outside a repository, it knows nothing."""

from __future__ import annotations

import os
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from io import BytesIO
from pathlib import Path

from colonnade.errors import UserError
from colonnade.model.spec_history import Values, values_of
from colonnade.spec.environments import is_lab, read_spec
from colonnade.spec.user_text import decode

MOST = 200
"""Commits of the spec that are looked at."""


@dataclass(frozen=True)
class Checkout:
    path: Path
    environment: str | None

    @cached_property
    def commits(self) -> dict[str, int]:
        """Returns the commits of HEAD that changed the spec, with their Unix times, the newest first."""
        # A lab has one operator, who may switch branches.
        if is_lab(self.path, self.environment):
            return {}
        log = self._git("log", f"--max-count={MOST}", "--no-show-signature", "--format=%H %ct", "--", *self._files)
        return {commit: int(time) for commit, time in map(str.split, (log or "").splitlines())}

    @cached_property
    def has_history(self) -> bool:
        """Returns whether the checkout has the spec's whole history. CI often clones only one commit."""
        return bool(self.commits) and self._git("rev-parse", "--is-shallow-repository") == "false\n"

    def contains(self, commit: str) -> bool:
        """Returns whether the commit is HEAD or one of its ancestors."""
        return _contains(self.path.parent, commit)

    def values_at(self, commit: str) -> Values | None:
        """Returns the spec's values at a commit, or None if it was not valid TOML."""
        if commit not in self._values:
            self._values[commit] = None
            with suppress(UserError):
                files = {name: _run_git(self.path.parent, "show", f"{commit}:./{name}") for name in self._files}
                texts = {name: decode(BytesIO(data or b""), name) for name, data in files.items()}
                self._values[commit] = values_of(read_spec(self.path, self.environment, texts).data)
        return self._values[commit]

    @cached_property
    def _values(self) -> dict[str, Values | None]:
        """Returns the cache of the spec's values by commit."""
        return {}

    @property
    def _files(self) -> tuple[str, ...]:
        """Returns the names of the spec and of its environment's overlay."""
        overlay = (f"{self.path.stem}.{self.environment}.toml",) if self.environment else ()
        return (self.path.name, *overlay)

    def _git(self, *words: str) -> str | None:
        """Runs git in the spec's folder, and returns its output, or None if it fails."""
        output = _run_git(self.path.parent, *words)
        return None if output is None else output.decode(errors="replace")


def lacks_commit(folder: Path, revision: str) -> bool:
    """Return whether the folder's HEAD is known to lack the commit. A shallow clone, as CI makes it, cannot tell."""
    if _run_git(folder, "rev-parse", "--is-shallow-repository") != b"false\n":
        return False
    has_head = _run_git(folder, "rev-parse", "--verify", "HEAD") is not None
    return has_head and not _contains(folder, revision)


def _contains(folder: Path, commit: str) -> bool:
    """Returns whether the commit is HEAD or one of its ancestors."""
    return _run_git(folder, "merge-base", "--is-ancestor", "--end-of-options", commit, "HEAD") is not None


def conflict_stages(path: Path) -> list[bytes | None]:
    """Return a conflicted file's two versions, ours and theirs. None for each that git lacks."""
    return [_run_git(path.parent, "cat-file", "blob", f":{stage}:./{path.name}") for stage in (2, 3)]


def _run_git(folder: Path, *words: str) -> bytes | None:
    """Runs git in `folder` and returns its output, or None if git fails or cannot be started."""
    # A hook of git sets these for the repository's root.
    variables = {name: value for name, value in os.environ.items() if name not in ("GIT_DIR", "GIT_WORK_TREE")}
    try:
        done = subprocess.run(
            ("git", "-c", "log.follow=false", *words),
            cwd=folder,
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
        )
    except OSError:
        return None
    return None if done.returncode else done.stdout
