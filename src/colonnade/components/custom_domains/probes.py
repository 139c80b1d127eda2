"""What `status` and `doctor` say of custom domains. No name and no list makes the site unhealthy."""

from __future__ import annotations

import json
from collections.abc import Iterable
from functools import partial

from colonnade.components.custom_domains.paths import STATUS
from colonnade.model.custom_domains import apps_with_custom_domains
from colonnade.model.diagnostic import DAY, Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.probe import Output, Probe, ProbeFacts, Result, Status, unit_probe
from colonnade.model.site import Server
from colonnade.onhost.lib.standby_paths import STANDS_BY

NAME, UNIT = "custom_domains", "colonnade-custom-domains.service"
# On a site that stands by, no app has a list.
COMMAND = f"[ -e {STANDS_BY} ] || cat {STATUS} 2>/dev/null || true"
# Seconds. A deploy or a restore takes less.
UNREAD = 3600
DANGERS = {
    "leaving": (
        "{names:,} custom domains of {app} will be removed, because its list lacks them",
        "if they should stay, repair the list: docs/runbooks/CustomDomainsLeave.md",
    ),
    "unrenewed": (
        "certificates of {app}'s custom domains are not renewed: {names:,} overdue",
        "colonnade status, and docs/runbooks/CustomDomainsNotRenewed.md",
    ),
}


def read_domains(app: str, output: Output) -> Result:
    """Returns how many names are active. The details have each name with a problem."""
    listing = json.loads(output.text or "{}").get(app, {"read_at": 0, "problem": "", "names": {}})
    states = listing["names"]
    problems = {name: f"{state['state']}: {state['reason']}" for name, state in states.items() if "reason" in state}
    active = sum(state["state"] == "active" for state in states.values())
    count = f"{active:,} of {len(states):,} active" if listing["read_at"] else "no list yet"
    text = f"{count}; {listing['problem']}" if listing["problem"] else count
    return Status.OK, text, ProbeFacts(custom_domains_of=app, details=problems)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields a probe of the daemon, and a probe of each app's custom domains."""
    if apps := apps_with_custom_domains(layout.site):
        yield unit_probe(NAME, UNIT)
    for app in apps:
        yield Probe(NAME, f"custom domains of {app.name}", COMMAND, partial(read_domains, app.name))


def read_lists(answer: Answer) -> Iterable[Problem]:
    """Yields the lists that were read once and not for an hour, and what threatens many names at once."""
    for app, listing in json.loads(answer.text or "{}").items():
        if 0 < listing["read_at"] < answer.now - UNREAD:
            reason = listing["problem"] or "no load balancer asks for the list"
            yield Problem(f"{app} gets no new custom domains: {reason}", "see docs/custom-domains.md", 0)
        for kind, (text, hint) in DANGERS.items():
            if (danger := listing.get(kind)) and danger["names"]:
                yield Problem(text.format(app=app, **danger), hint, max(0, danger["at"] - answer.now) / DAY)


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yields the check of the apps' lists of custom domains."""
    if apps_with_custom_domains(layout.site):
        yield Diagnostic(NAME, "lists of custom domains", read_lists, COMMAND)
