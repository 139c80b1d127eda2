"""Sends the result of a patch to the receivers of alerts. It leaves as an alert does, through a monitor's Alertmanager,
which has their passwords and tries again while a mail server does not answer."""

from __future__ import annotations

import json
from time import time

from colonnade.components.alertmanager.api import PORT, REPORT, AlertsOptions
from colonnade.components.shared.server_certificate import ask_monitor
from colonnade.errors import UserError
from colonnade.model.layout import Layout
from colonnade.model.site import Role
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import open_fleet

# Subjects.
SUCCEEDED, STOPPED = "patch succeeded", "patch stopped"


async def send_report(layout: Layout, subject: str, text: str) -> None:
    """Give the report to the first monitor that takes it, since each monitor would send it.

    Raises UserError if none does.
    """
    if not layout.site.option(AlertsOptions).has_receivers:
        return
    body = as_alert(layout.site.name, subject, text)

    async def post(remote: Remote) -> bool:
        ask = ask_monitor(layout, remote.server, PORT, "/api/v2/alerts")
        status, _, _ = await remote.run(f"{ask} -H 'Content-Type: application/json' --data-binary @-", body)
        return status == 0

    # New connections: those of the patch may have ended with it.
    async with open_fleet(layout.site.with_role(Role.MONITOR), layout.site.access) as fleet:
        for monitor in fleet.remotes:
            answers, _ = await fleet.run_on(post, (monitor,))
            if answers.get(monitor):
                return
    raise UserError("", "the report was not sent: no monitor accepted it", "colonnade status")


def as_alert(site: str, subject: str, text: str) -> bytes:
    """Encode the report for Alertmanager's API.

    The alert ends by itself after five minutes, and `run` keeps it apart from the last report.
    """
    labels = {"alertname": REPORT, "site": site, "severity": "info", "run": f"{time():.0f}"}
    return json.dumps([{"labels": labels, "annotations": {"summary": subject, "description": text}}]).encode()
