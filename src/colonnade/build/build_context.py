"""The folder that podman or docker builds: hard links to the app's files, without colonnade's own.

An ignore file of colonnade's would not do: each builder takes one in another way, and docker's old builder takes none.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from colonnade.build import dockerignore
from colonnade.build.cache import link_or_copy
from colonnade.build.own_files import is_own
from colonnade.errors import UserError
from colonnade.spec.secrets.operator_key import key_path
from colonnade.spec.user_text import read_text


@contextmanager
def build_context(root: Path, dockerfile: str, cache: Path) -> Iterator[Path]:
    """Gives a copy of the project for the engine, which applies the ignore files.

    The copy is in the cache, which is more often on the project's disk than /tmp is.
    """
    root = root.resolve()
    names = (*dockerignore.FILES, *(f"{dockerfile}{name}" for name in dockerignore.FILES))
    texts = {name: read_text(root / name, "surrogateescape") for name in names if (root / name).is_file()}
    # Engines differ in which file they prefer, and all fall back to this one.
    rule_sets = [dockerignore.parse(text) for text in texts.values()] if dockerignore.FILE in texts else []
    # CI may keep these in the project's folder.
    operators_own = {cache.resolve(), key_path().resolve()}

    def skip(path: Path) -> bool:
        parts = path.relative_to(root).parts
        is_unused = bool(rule_sets) and all(dockerignore.excludes_all(rules, parts) for rules in rule_sets)
        return is_own(path.name) or path in operators_own or is_unused or "/".join(parts) in dockerignore.FILES

    cache.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(prefix="context-", dir=cache) as folder:
        context = Path(folder, "context")
        try:
            _link_tree(root, context, skip)
        except OSError as error:
            text = f"cannot be put into the build context: {error.strerror}"
            raise UserError(str(error.filename or root), text, "name it in .dockerignore") from None
        for name in texts.keys() & dockerignore.FILES:
            (context / name).write_text(texts[name], encoding="utf-8", errors="surrogateescape")
        yield context


def _link_tree(source: Path, target: Path, skip: Callable[[Path], bool]) -> None:
    """Recreates `source` at `target` with hard links or copies, without the paths that `skip` accepts."""
    target.mkdir()
    with os.scandir(source) as listing:
        entries = [entry for entry in listing if not skip(Path(entry))]
    for entry in entries:
        # An editor's backup may be gone since the folder was listed.
        with suppress(FileNotFoundError):
            if entry.is_symlink():
                (target / entry.name).symlink_to(Path(entry).readlink())
            elif entry.is_dir():
                _link_tree(Path(entry), target / entry.name, skip)
            elif entry.is_file():
                link_or_copy(entry.path, str(target / entry.name))
    # To empty a read-only folder, the cleanup would change the modes of its files, which are the user's.
    target.chmod(source.stat().st_mode | stat.S_IRWXU)
