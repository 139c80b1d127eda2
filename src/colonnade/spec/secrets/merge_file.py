"""Merges another copy into the secrets file: a file, or the two sides of a conflict in git."""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from colonnade.errors import UserError
from colonnade.spec import atomic_files as files
from colonnade.spec.commits import conflict_stages
from colonnade.spec.loading import Loaded
from colonnade.spec.secrets.contents import Contents
from colonnade.spec.secrets.encrypted_file import seal, unseal, unseal_content
from colonnade.spec.secrets.history import GENERATED
from colonnade.spec.secrets.merge import Choices, ConflictError, differences, exposed_values, merge
from colonnade.spec.secrets.operator_key import own_name

NO_CHOICES = Choices()


def merge_file(loaded: Loaded, other: Path | None, choices: Choices = NO_CHOICES) -> list[str]:
    """Merge `other`, or else git's conflict, and return lines that say what has changed in the file.

    Raises UserError if both copies have changed a part that `choices` lacks. Then the file stays as it is.
    """
    path = loaded.secrets_path
    files.private_folder(path.parent)
    with files.alone(path.parent):
        contents, others = (unseal(path), [unseal(other)]) if other else _read_conflict(path)
        merged = contents
        try:
            for copy in others:
                merged = merge(merged, copy, choices, own_name(), datetime.now(UTC))
        except ConflictError as error:
            raise _conflict_error(path, error) from None
        if merged is not contents or other is None:
            files.replace(path, seal(merged))
    warnings = (
        f"warning: {name} was set in a copy that {operator} can open: replace the value"
        for name, operator in exposed_values([contents, *others], merged)
    )
    return [*differences(contents, merged), *warnings]


def _read_conflict(path: Path) -> tuple[Contents, list[Contents]]:
    """Return the file, and the two sides of its conflict."""
    ours, theirs = conflict_stages(path)
    if ours is None or theirs is None:
        hint = "commit your file and run git pull; or name the other copy: colonnade secrets merge FILE"
        raise UserError(path.name, "git has no conflict in this file", hint)
    sides = [unseal_content(side, path) for side in (ours, theirs)]
    own_side = sides[0]
    # The file may have been changed since the conflict. If git took it for text, it has conflict markers instead.
    with suppress(UserError):
        own_side = unseal(path)
    return own_side, sides


def _conflict_error(path: Path, error: ConflictError) -> UserError:
    """Returns the error that lists the conflicting parts, and says how to choose."""
    lines = [f"{part}: in this file {ours}; in the other {theirs}" for part, (ours, theirs) in error.conflicts.items()]
    if GENERATED in error.conflicts:
        lines.append(f"{GENERATED} are the passwords and the CA. Choose the file that was applied last.")
    hint = "run the command again, with --keep NAME for what this file has, or --take NAME for what the other has"
    problem = f"both copies have changed {error}; nothing was merged"
    return UserError(path.name, problem, hint, detail="\n".join(lines))
