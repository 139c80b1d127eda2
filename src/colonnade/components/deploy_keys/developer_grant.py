"""What a developer may do on one server, beyond what a deploy key may. developer_requests.py enforces it."""

from __future__ import annotations

from collections.abc import Sequence

from colonnade.components.app.api import claim_properties, command_unit, run_now
from colonnade.components.databases.api import SESSION_WATCH
from colonnade.components.deploy_keys.grant import LABEL, NUMBER, metrics_scripts
from colonnade.components.haproxy.api import RECENT
from colonnade.components.local_proxy.api import NAME as LOCAL_PROXY
from colonnade.components.nginx.api import ACCESS_LOG
from colonnade.components.shared.journals import journal_of
from colonnade.components.statements.api import CONNECTIONS, LOCK_WAITS, QUERIES, activity_command, queries_command
from colonnade.model.app import App, Job
from colonnade.model.deploy_key import CLOCK
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.journal import APP_FIELD
from colonnade.onhost.programs.deploy_keys import developer_logs as logs
from colonnade.onhost.programs.deploy_keys.grant import ARGUMENT, DEVELOPER, DeveloperGrant, Scripts
from colonnade.onhost.steps.live_command import CommandUnit

RECORDED = ("deploy", "rollback", "restart")


def developer_grant(server: Server, app: App) -> DeveloperGrant:
    """Returns the app's developers, and what they may do on this server."""
    cause = f"by {DEVELOPER}(; failed: {LABEL})?"
    return {
        "names": {developer.fingerprint: developer.name for developer in app.developers},
        "exec": command_unit(app) if server.has(Role.APP) else None,
        "jobs": {job.name: _job_unit(app, job) for job in app.jobs if server.has(Role.APP)},
        "logs": {"journal": journal_of(app), "jobs": [job.name for job in app.jobs], "readers": _readers(server, app)},
        "step": {
            "clock": (CLOCK, ""),
            **(metrics_scripts(app, RECORDED, cause) if server.has(Role.MONITOR) else {}),
            **(_top_scripts(app) if server.has(Role.DB) else {}),
        },
    }


def _job_unit(app: App, job: Job) -> CommandUnit:
    return {**command_unit(app), "start": run_now(app, job), "properties": claim_properties(app, job)}


def _top_scripts(app: App) -> Scripts:
    """Returns the scripts that show what runs in the app's database, and what has cost most there."""
    activity = {name: (activity_command(name, app.name), "") for name in (LOCK_WAITS, CONNECTIONS)}
    return {**activity, QUERIES: (queries_command(ARGUMENT, app.name), NUMBER)}


def _readers(server: Server, app: App) -> dict[str, Sequence[str]]:
    """Returns this server's logs, each with the matches for journalctl, or with the command of its own reader."""
    proxies = [f"--unit={unit}" for role, unit in ((Role.LB, "haproxy"), (Role.WEB, LOCAL_PROXY)) if server.has(role)]
    readers: dict[str, Sequence[str]] = {logs.REQUESTS: proxies} if proxies else {}
    if server.has(Role.APP):
        readers[logs.UNITS] = []
    if server.has(Role.WEB):
        readers[logs.ACCESS] = [ACCESS_LOG.reader, ACCESS_LOG.path]
    if server.has(Role.LB):
        readers[logs.RECENT] = ["/bin/sh", "-c", RECENT]
    if server.has(Role.DB):
        readers[logs.QUERIES] = [f"--unit={SESSION_WATCH}", f"{APP_FIELD}={app.name}"]
    return readers
