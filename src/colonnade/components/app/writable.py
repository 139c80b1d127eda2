"""What an app may change beside its code: a release has links there, and each unit makes its own copy behind them."""

from __future__ import annotations

from colonnade.model.app import App

INITIAL = ".colonnade/writable"
"""In the app's folder: the first content of those files and folders."""
WRITABLE = "/var/tmp/writable"  # noqa: S108 - each unit has its own /var/tmp
# An earlier release has nothing to copy. Not ExecStartPre, which gets another /var/tmp.
COPY = f'[ ! -d {INITIAL} ] || cp -RPT --preserve=timestamps {INITIAL} {WRITABLE} && exec "$0" "$@"'


def copying_words(app: App) -> tuple[str, ...]:
    """Returns the words that go before the program of a transient unit. An image's own start script makes the copy."""
    return ("/bin/sh", "-c", COPY) if app.writable else ()


def copying_start(app: App, start: str) -> str:
    """Returns an ExecStart that makes the copy first."""
    return f"/bin/sh -c '{COPY.replace('$', '$$')}' {start}" if app.writable else start
