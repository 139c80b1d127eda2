"""Whether an app has reached the bound of a place where it writes: a temporary folder, or its journal."""

from __future__ import annotations

from dataclasses import replace

from colonnade.components.app.sandbox import account, temporary_folders
from colonnade.components.base.api import journal_bytes
from colonnade.components.shared.journals import journal_of
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.probe import NO_FACTS, Output, Probe, Result, Status
from colonnade.model.scripts import shell_script
from colonnade.onhost.lib.sizes import format_size

FULL = 0.95
# journald deletes an eighth of the journal at a time.
JOURNAL_FULL = 0.75
SHORTEST_JOURNAL = 3600


def bounds_probe(layout: Layout, app: App) -> Probe:
    """Returns the probe that reports whether the app has filled a temporary folder or its journal."""
    folders, journal = " ".join(temporary_folders(app)), journal_of(app)
    script = shell_script("components/app", "bounds", ACCOUNT=account(app.name), FOLDERS=folders, JOURNAL=journal)
    return Probe("app", f"files of {app.spec_name}", script, lambda out: read_bounds(app, journal_bytes(layout), out))


def read_bounds(app: App, journal_limit: int, output: Output) -> Result:
    """Reads the lines of scripts/bounds.sh. A short journal fails no request, so it is only a note."""
    lines = [line.split() for line in output.text.splitlines()]
    if not lines or lines[-1][0] != "now":
        return Status.UNKNOWN, "its folders cannot be measured", NO_FACTS
    for _, free, blocks, block_size, path in (words for words in lines if words[0] == "tmpfs"):
        if int(blocks) and int(free) <= (1 - FULL) * int(blocks):
            folder, size = path.partition("/root")[2], format_size(int(blocks) * int(block_size))
            text = f"{folder} is full at {size}: delete files there, or raise tmp_size in [apps.{app.spec_name}]"
            return Status.DEGRADED, text, NO_FACTS
    now = int(lines[-1][1])
    files = [(float(words[1]), int(words[2]) << 10) for words in lines if words[0] == "journal"]
    if sum(size for _, size in files) > JOURNAL_FULL * journal_limit and now - min(files)[0] < SHORTEST_JOURNAL:
        note = f"{app.spec_name} logs so much that its journal reaches back less than an hour"
        return Status.OK, note, replace(NO_FACTS, at_limit=note)
    return Status.OK, "within their limits", NO_FACTS
