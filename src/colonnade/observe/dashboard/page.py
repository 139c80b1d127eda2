"""The page in parts. Each is sent again when it changed, and only then."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from itertools import groupby
from typing import Any

from jinja2 import DictLoader, Environment, StrictUndefined

from colonnade.model.finding import merge_servers
from colonnade.model.plurals import first_few
from colonnade.observe.dashboard import formatting as words
from colonnade.observe.dashboard.charts import charts
from colonnade.observe.dashboard.diagram import link_title, narrow, wide
from colonnade.observe.dashboard.snapshot import Row, Snapshot
from colonnade.observe.html.text import clean
from colonnade.observe.prometheus import Alert
from colonnade.observe.status_facts import certificate_days, public_certificates, uploaded_files
from colonnade.onhost.lib.sizes import format_size

FILES = {
    file.name: file.read_text(encoding="utf-8")
    for folder in (files("colonnade.observe.dashboard") / "page", files("colonnade.observe.html"))
    for file in folder.iterdir()
    if file.is_file() and not file.name.endswith((".py", ".pyc"))
}
"""Templates, styles and shapes by name. They are read at the start: a later `apply` removes a monitor's archive."""
# In the order in which an incident is worked.
PARTS = ("verdict", "picture", "traffic", "alerts", "timeline", "servers", "slow", "findings", "sources")
# More are counted and folded away: a page with 500 alerts is unreadable.
MOST_ALERTS = 20
MOST_IN_GROUP = 30
MOST_EVENTS = 12
MOST_REASONS = 4
MOST_LOST = 3
MOST_FINDINGS = 20

Parts = Mapping[str, str]


@cache
def environment() -> Environment:
    """Returns the Jinja2 environment of the page's templates."""
    environment = Environment(
        loader=DictLoader(FILES),
        undefined=StrictUndefined,
        autoescape=True,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.globals.update(words=words, format_size=format_size, link_title=link_title)
    return environment


def parts(snapshot: Snapshot) -> Parts:
    """Render each part's HTML, by the id of the element that it fills."""
    template = environment().get_template("panels.html.j2")
    module: Any = template.make_module({"snap": snapshot, "view": _view(snapshot)})
    return {name: clean(str(getattr(module, name)())) for name in PARTS}


def render_page(snapshot: Snapshot | None, name: str, user: str = "") -> str:
    """Render the document with its parts filled in, so that it can be read without any script."""
    filled = parts(snapshot) if snapshot else {}
    return clean(environment().get_template("frame.html.j2").render(name=name, parts=filled, ids=PARTS, user=user))


def title(snapshot: Snapshot) -> str:
    """Returns the page's title: the site's name and its verdict."""
    return f"{snapshot.outline.name}: {snapshot.status.verdict}"


def _view(snapshot: Snapshot) -> dict[str, Any]:
    """Returns the variables for the page's templates."""
    return {
        "wide": wide(snapshot),
        "narrow": narrow(snapshot),
        "charts": charts(snapshot),
        "alerts": None if snapshot.alerts is None else grouped(snapshot.alerts),
        "events": snapshot.events[:MOST_EVENTS],
        "older_events": snapshot.events[MOST_EVENTS:],
        "reasons": snapshot.status.reasons[:MOST_REASONS],
        "more_reasons": snapshot.status.reasons[MOST_REASONS:],
        "releases": _servers_by_release(snapshot.rows),
        "lost_servers": first_few(snapshot.lost_servers, MOST_LOST),
        "public_certificates": public_certificates(snapshot.status.servers),
        "uploaded_files": uploaded_files(snapshot.status.servers),
        "certificate_days": certificate_days(snapshot.status.servers),
        "findings": merge_servers(snapshot.diagnosis.findings) if snapshot.diagnosis else [],
        "most_findings": MOST_FINDINGS,
        "most_alerts": MOST_ALERTS,
        "most_in_group": MOST_IN_GROUP,
    }


def _servers_by_release(rows: tuple[Row, ...]) -> dict[tuple[str, str], list[str]]:
    """Returns the servers on which each release is current, by its app and the release."""
    releases = sorted({pair for row in rows for pair in row.releases.items()})
    return {pair: [row.name for row in rows if pair in row.releases.items()] for pair in releases}


def grouped(alerts: tuple[Alert, ...]) -> list[tuple[Alert, tuple[Alert, ...]]]:
    """Group alerts by name, in their order. Each group is a pair: its first alert, and all its alerts."""
    order = list(dict.fromkeys(alert.name for alert in alerts))
    by_name = sorted(alerts, key=lambda alert: order.index(alert.name))
    groups = [tuple(same) for _, same in groupby(by_name, key=lambda alert: alert.name)]
    return [(same[0], same) for same in groups]
