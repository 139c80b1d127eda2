"""Prints the backup and the timeline that a restore would use."""

from colonnade.onhost.steps import choose_backup


def main() -> None:
    choose_backup.main()
