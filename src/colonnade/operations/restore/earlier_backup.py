"""Says after a failed restore which backup to try next, and what that would lose."""

from __future__ import annotations

import shlex

from colonnade.errors import UserError
from colonnade.operations.backup.recovery_target import Goal, RecoveryTarget
from colonnade.operations.backup.server_programs import find_target
from colonnade.operations.restore.moments import describe_moment
from colonnade.remote.connection import Remote


def skip_options(labels: tuple[str, ...]) -> list[str]:
    return [f"--skip-backup {shlex.quote(label)}" for label in labels]


async def earlier_backup_hint(remote: Remote, goal: Goal | None, failed: RecoveryTarget, skip: tuple[str, ...]) -> str:
    """Returns how to restore the backup before the failed one. Returns nothing if no other backup leads to the goal."""
    try:
        earlier = await find_target(remote, goal, skip=(*skip, failed.label))
    except UserError:
        return ""
    loss = "loses nothing more"
    # The archive may have grown since the failed backup was chosen.
    if not goal and earlier.last_segment < failed.last_segment:
        loss = f"loses what was committed after {describe_moment(earlier.archived)}"
    return f"if the backup is damaged, add --skip-backup {failed.label}: the backup {earlier.label} {loss}"


def with_hints(error: UserError, *hints: str) -> UserError:
    """Returns the error with these hints in place of its own."""
    hint = "; ".join(filter(None, hints))
    return UserError(error.where, error.problem, hint, detail=error.detail, exit_code=error.exit_code)
