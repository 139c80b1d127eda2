"""What the timers on a database server have found out about its backups."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.pgbackrest.configuration import SHEET_KEPT
from colonnade.components.pgbackrest.options import BackupOptions, backup_servers
from colonnade.model.layout import Layout
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.site import Server
from colonnade.onhost.lib.metrics import path_of

WATCH, VERIFICATION = path_of("backups"), path_of("backup_verification")
END = "end"
PREFIX = "colonnade_backup_"
NOTES = {"failed": "the last backup failed", "gap": "WAL is missing since the last good backup"}


def read_backups(output: Output) -> Result:
    """From the files for the monitors. Before the first look there are none."""
    if output.code or not output.text.endswith(f"{END}\n"):
        return Status.UNKNOWN, "its metrics cannot be read", NO_FACTS
    lines = (line.split() for line in output.text.splitlines() if line.startswith(PREFIX))
    metrics = {name.removeprefix(PREFIX).removesuffix("_timestamp_seconds"): value for name, value in lines}
    numbers = {name: int(metrics[name]) for name in ("oldest", "verification", "recovery_seconds") if name in metrics}
    facts = ProbeFacts(
        oldest=numbers.get("oldest"),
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
    sheet = f"[ -e {SHEET_KEPT} ] || echo {PREFIX}sheet 0;" if layout.site.option(BackupOptions).bucket else ""
    if backup_servers(layout.site):
        yield Probe(
            "pgbackrest", "backups", f"cat {WATCH} {VERIFICATION} 2>/dev/null; {sheet} echo {END}", read_backups
        )
