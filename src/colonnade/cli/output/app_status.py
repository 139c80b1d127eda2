"""A developer's `status` in words and as JSON, in the forms of an operator's."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from colonnade.cli.output.detached import as_documents, status_text
from colonnade.cli.output.programs import program_documents, programs_text
from colonnade.cli.output.status_report import MOST_REFUSALS, visitors_document
from colonnade.cli.output.terminal_text import visible
from colonnade.model.site import Site
from colonnade.observe.status import DEGRADED, DOWN, SERVING, UNKNOWN
from colonnade.observe.status_json import VERSION

if TYPE_CHECKING:
    from colonnade.operations.deploy.access.developer_status import AppStatus


def worst_verdict(statuses: Sequence[AppStatus]) -> str:
    return max((status.verdict for status in statuses), key=(SERVING, DEGRADED, UNKNOWN, DOWN).index)


def app_text(status: AppStatus) -> str:
    """Formats the verdict with its reasons, what visitors get, and what runs."""
    name, visitors = status.app.spec_name, status.visitors
    lines = [f"{name} is {status.verdict}", *(f"  {reason}" for reason in status.reasons), ""]
    lines.append(f"  visitors of {name}: {visitors or 'unknown, because no web server has answered'}")
    if visitors:
        lines += [f"    {refusal}; try: {refusal.hint(name)}" for refusal in visitors.refusals[:MOST_REFUSALS]]
    return "\n".join(map(visible, lines)) + programs_text(status.programs) + status_text(status.detached)


def apps_document(site: Site, statuses: Sequence[AppStatus]) -> dict[str, Any]:
    """Returns those keys of an operator's document that are about the apps."""
    return {
        "version": VERSION,
        "site": site.name,
        "verdict": worst_verdict(statuses),
        "reasons": [reason for status in statuses for reason in status.reasons],
        "visitors": {it.app.spec_name: visitors_document(it.visitors) for it in statuses if it.visitors},
        "programs": [document for status in statuses for document in program_documents(status.programs)],
        "detached": [document for status in statuses for document in as_documents(status.detached)],
    }
