"""What `colonnade doctor` asks the exporters: free space on disks, and when the server was last patched."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.exporters.full_disks import FREE, read_disks
from colonnade.components.exporters.patched import METRIC, OVERDUE_DAYS, PATCHED
from colonnade.model.diagnostic import DAY, Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.site import Server


def read_patched(answer: Answer) -> Iterable[Problem]:
    days = (answer.now - float(answer.text.split()[-1])) / DAY
    if days > OVERDUE_DAYS:
        yield Problem(f"no `colonnade patch` has succeeded for {days:.0f} days", "colonnade patch")


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    yield Diagnostic("exporters", "disks", read_disks, promql=FREE)
    yield Diagnostic("exporters", "last patch", read_patched, f"grep ^{METRIC} {PATCHED}")
