"""A temporary folder on the operator's computer for a whole database or all uploads."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from colonnade.errors import UserError

ON_DISK = "/var/tmp"  # noqa: S108 - only the parent of a private folder
"""On Debian 13, /tmp is memory."""


@contextmanager
def scratch_folder() -> Iterator[Path]:
    """Gives a private folder, and deletes it afterwards. Raises UserError if its disk becomes full."""
    parent = os.environ.get("TMPDIR") or ON_DISK
    try:
        with TemporaryDirectory(prefix="colonnade-", dir=parent) as folder:
            yield Path(folder)
    except OSError as error:
        if error.errno not in (errno.ENOSPC, errno.EDQUOT):
            raise
        raise UserError(parent, "has no room for the data", "set TMPDIR to a folder on a larger disk") from error
