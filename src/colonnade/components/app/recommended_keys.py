"""The keys that `init` writes, and that `doctor` recommends to an app whose spec is older."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from colonnade.model.diagnostic import Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.site import Role, Server, Site


class Recommendation(NamedTuple):
    key: str
    value: str
    risk: str
    """What can happen to an app without the key."""


RECOMMENDATIONS = (
    Recommendation("limit_requests", "true", "one slow page can take all other pages down"),
    Recommendation("watch", "30", "a release that breaks a page reaches all visitors"),
)
WITH_PROCESSES = (
    *RECOMMENDATIONS,
    Recommendation(
        "restart_after_failover", "true", "a process that does not connect again stays idle after a failover"
    ),
)


def missing_keys(site: Site) -> Iterable[Problem]:
    """Yield a problem for each key that an app lacks. Any value in the spec counts as a decision."""
    for app in site.apps:
        for key, value, risk in WITH_PROCESSES if app.processes else RECOMMENDATIONS:
            if key not in app.stated:
                hint = f"add {key} = {value} to [apps.{app.spec_name}], then colonnade apply"
                yield Problem(f"{app.spec_name}: {risk}", hint)


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yield the diagnostic once for the site. It needs only the spec."""
    if server == layout.with_role(Role.APP)[0]:
        yield Diagnostic("app", "recommended keys", lambda _: missing_keys(layout.site), command="true")
