"""What the timers on a database server have found out about its backups."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.configuration import SHEET_KEPT, STATE
from colonnade.components.pgbackrest.options import BackupOptions, backup_servers
from colonnade.model.layout import Layout
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.site import Server
from colonnade.onhost.lib.metrics import path_of
from colonnade.onhost.programs.pgbackrest.keeper import DUE

WATCH, VERIFICATION = path_of("backups"), path_of("backup_verification")
END = "end"
PREFIX = "colonnade_backup_"
NUMBERS = ("oldest", "newest", "verification", "recovery_seconds")
NOTES = {"failed": "the last backup failed", "gap": "WAL is missing since the last good backup"}


def read_backups(output: Output) -> Result:
    """From the files for the monitors. Before the first look there are none."""
    if output.code or not output.text.endswith(f"{END}\n"):
        return Status.UNKNOWN, "its metrics cannot be read", NO_FACTS
    lines = (line.split() for line in output.text.splitlines() if line.startswith(PREFIX))
    metrics = {name.removeprefix(PREFIX).removesuffix("_timestamp_seconds"): value for name, value in lines}
    due_at = metrics.pop("due_at", None)
    numbers = {name: int(metrics[name]) for name in NUMBERS if name in metrics}
    facts = ProbeFacts(
        oldest=numbers.get("oldest"),
        newest=numbers.get("newest"),
        bucket_empty_at=int(due_at) if due_at and "oldest" not in numbers else None,
        verification=numbers.get("verification"),
        verified=metrics["verified"] == "1" if "verified" in metrics else None,
        recovery_seconds=numbers.get("recovery_seconds"),
        sheet=False if "sheet" in metrics else None,
        details=metrics,
    )
    if metrics.get("storage_up") == "0":
        return Status.DEGRADED, "the storage of the backups does not answer", facts
    if facts.verified is False:
        return Status.DEGRADED, "the newest backup could not be restored", facts
    if "storage_up" in metrics and facts.oldest is None:
        return Status.DEGRADED, "no good backup" if metrics.get("failed") == "1" else "no backup yet", facts
    # An older backup and the archive still restore every commit, or a new backup is under way.
    return Status.OK, ", ".join(text for name, text in NOTES.items() if metrics.get(name) == "1"), facts


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    commands = [f"cat {WATCH} {VERIFICATION} 2>/dev/null"]
    if layout.site.option(BackupOptions).bucket:
        commands += [
            f"[ -e {SHEET_KEPT} ] || echo {PREFIX}sheet 0",
            f"[ ! -e {STATE}/{DUE} ] || stat -c '{PREFIX}due_at %Y' {STATE}/{DUE}",
        ]
    if backup_servers(layout.site):
        yield Probe("pgbackrest", "backups", "; ".join([*commands, f"echo {END}"]), read_backups)
