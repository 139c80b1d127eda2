"""Prints the backup and the timeline that a restore would use.

`choose-backup STANZA` chooses for the end of the archive. With `--whole` it fails if a part of the archive is out of
reach, and otherwise it warns. `--moment UNIX_TIME` chooses for an earlier state.

The first line of the output has the fields of `Choice`. Each further line is a warning.
"""

from __future__ import annotations

import argparse
import sys

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.steps.choose_backup import choose_backup


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("stanza")
    parser.add_argument("--whole", action="store_true")
    parser.add_argument("--moment", type=float)
    parser.add_argument("--ended", type=int)
    parser.add_argument("--undo", action="store_true", dest="is_undo")
    try:
        choice, warnings = choose_backup(**vars(parser.parse_args()))
    except Failed as failed:
        sys.exit(failed.problem)
    print(*choice)
    for warning in warnings:
        print(warning)
