"""What `push-to-pgbackrest` and `fetch-wal` share.

PostgreSQL starts them for each WAL segment. `json`, `subprocess` or `typing` would each double the time of a start.
"""

import os
import sys

PGBACKREST = "/usr/bin/pgbackrest"


def read_variables() -> dict[str, str]:
    """Returns the lines `NAME=value` of the file `settings` beside the launcher. No value contains a quote."""
    with open(os.path.join(os.path.dirname(sys.argv[0]), "settings")) as file:
        lines = [line.partition("=") for line in file if not line.startswith("#")]
    return {name: value.strip("'\n") for name, _, value in lines}


def run(*command: str) -> int:
    """Returns a command's exit status: 127 if it cannot start, and a negative number if a signal has ended it."""
    return os.spawnv(os.P_WAIT, command[0], list(command))  # noqa: S606 - no shell is wanted
