"""What `doctor` has found, in words and in JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from colonnade.cli.output.findings import finding_document
from colonnade.cli.output.terminal_text import visible
from colonnade.model.finding import Finding, merge_servers
from colonnade.model.site import Site

VERSION = 1


def as_text(site: Site, findings: Sequence[Finding]) -> str:
    """Formats the findings, each as two lines: when, where and what, and then what to try."""
    if not findings:
        return f"{site.name}: nothing is about to break"
    return "\n".join([f"{site.name}: what will break, the soonest first", *_lines(findings)])


def _lines(findings: Sequence[Finding]) -> Iterator[str]:
    """Yields the lines of the findings. A finding that several servers share is shown once."""
    for finding in merge_servers(findings):
        # The text may contain table names, which the app controls.
        yield visible(f"{finding.when:>9}  {finding.server}: {finding.problem}")
        if finding.hint:
            yield visible(f"{'':>9}  try: {finding.hint}")


def as_document(site: Site, findings: Sequence[Finding]) -> dict[str, Any]:
    """Returns the findings as JSON data. `days` is null where no day is known."""
    return {
        "version": VERSION,
        "site": site.name,
        "findings": [{**finding_document(f), "days": None if f.days is None else round(f.days, 1)} for f in findings],
    }
