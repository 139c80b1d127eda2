"""All that a deploy key may do on one server, by the server's roles. deploy_requests.py enforces it."""

from __future__ import annotations

import re
from collections.abc import Sequence

from colonnade.components.app.api import (
    account,
    collect_unit,
    end_command,
    migrate_unit,
    old_copies_script,
    pack_collected,
    process_units,
    unit,
)
from colonnade.components.base.api import (
    drain_script,
    drained_by_operator,
    hold_script,
    leased_drain_script,
    step_definition,
    undrain_script,
)
from colonnade.components.haproxy.api import deploy_headers
from colonnade.components.local_proxy.api import GATE_HEADER, drainable_servers, gate_password, worker_drains
from colonnade.components.pgbackrest.api import ROOT as BACKUPS
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.components.pgbouncer.api import RECONNECT
from colonnade.components.standby.api import NOTE_STEP, PARTNER, note_release_command
from colonnade.model import events
from colonnade.model.app import App
from colonnade.model.deploy_key import drain_step, terms
from colonnade.model.drain import Drain
from colonnade.model.layout import Layout
from colonnade.model.recovery import UNFINISHED_RESTORE
from colonnade.model.site import Role, Server
from colonnade.model.textfile import prepend_command, write_command
from colonnade.onhost.lib.standby_paths import STANDS_BY, UNFINISHED_TAKEOVER
from colonnade.onhost.lib.unit_names import instance_name
from colonnade.onhost.programs.deploy_keys.grant import (
    ARGUMENT,
    RELEASE,
    Grant,
    PagesGrant,
    ReleaseGrant,
    Scripts,
    Workers,
)
from colonnade.version import VERSION

DRAIN_STEP = "/etc/colonnade/deploy-keys/drain-step"
"""Has the `step_definition`, which a grant would otherwise repeat eight times for each app server."""
RECORDED = ("deploy", "rollback")
# As Prometheus's text format has them.
NUMBER = r"[0-9]{1,12}(\.[0-9]{1,9})?"
LABEL = r'([^"\\\x00-\x1f\ud800-\udfff]|\\["\\n]){0,300}'


def grant(layout: Layout, server: Server, app: App) -> Grant:
    """Returns what the app's deploy key may do on this server."""
    runs = server.has(Role.APP)
    hello = {"protocol": VERSION, "terms": terms(layout.site, app)}
    if runs:
        hello["ca_certs"] = layout.vault.ca_certs
    return {
        "app": app.name,
        "hello": hello,
        "event": True,
        "lock": server.has(Role.ETCD),
        "number": server.has(Role.ETCD),
        "release": _release_grant(app, runs) if runs or server.has(Role.WEB) else None,
        "migrate": {**migrate_unit(app, RELEASE), "limit": app.migrate_limit} if runs and app.migrate else None,
        "collect": collect_unit(app, RELEASE) if runs and app.collect else None,
        "pages": _pages(layout, app) if server.has(Role.LB) else None,
        "step": {
            **({"reconnect": (RECONNECT, ""), "collected": (pack_collected(app), "")} if runs else {}),
            **({"old copies": (old_copies_script(app), "")} if runs else {}),
            **(_drain_scripts(layout, server, app) if server.has(Role.WEB) else {}),
            **(_database(layout, app) if server.has(Role.DB) else {}),
            **(metrics_scripts(app, RECORDED, LABEL) if server.has(Role.MONITOR) else {}),
        },
    }


def _pages(layout: Layout, app: App) -> PagesGrant:
    """Returns what the health gate may have a load balancer request."""
    passwords = {GATE_HEADER: gate_password(layout), **deploy_headers(layout.site, layout.vault, app)}
    return {"host": layout.site.host_of(app), "paths": [app.health, *app.warm], "passwords": passwords}


def _release_grant(app: App, runs: bool) -> ReleaseGrant:
    workers, processes = range(1, app.workers + 1), process_units(app) if runs else ()
    generations: list[Workers] = [
        {
            "names": [instance_name(worker, generation) for worker in workers],
            "units": [*(unit(app, worker, generation) for worker in workers), *processes],
            "end": end_command(app),
        }
        for generation in ((0, 1) if runs else ())
    ]
    return {"generations": generations, "group": account(app.name), "runtime": app.runtime}


def _drain_scripts(layout: Layout, web: Server, app: App) -> Scripts:
    """Returns the scripts with which a deploy key drains and undrains the app's workers on a web server."""
    steps: Scripts = {}
    for server in drainable_servers(layout.site, app):
        for generation in (0, 1):
            drain = next(d for d in worker_drains(layout, server, app, (generation,)) if d.run_on == web.name)
            scripts = {
                "drain": (_for_good_or_leased(drain), "[0-9]{0,5}"),
                "hold": (hold_script(drain), ""),
                "undrain": (undrain_script(drain), ""),
                "drained": (f"if {drained_by_operator(drain)}; then echo yes; fi", ""),
            }
            for action, (script, pattern) in scripts.items():
                short = script.replace(step_definition(), f". {DRAIN_STEP}")
                steps[drain_step(action, server.name, generation)] = (short, pattern)
    return steps


def _for_good_or_leased(drain: Drain) -> str:
    """Returns a drain script whose argument is the lease in seconds. An empty argument drains without a lease."""
    return f"if [ -z {ARGUMENT} ]; then\n{drain_script(drain, None)}\nelse\n{leased_drain_script(drain, ARGUMENT)}\nfi"


def _database(layout: Layout, app: App) -> Scripts:
    """Returns the scripts that a deploy key may run on a database server: restore state, and kept releases."""
    takes_over = f"! grep -qsx begun {UNFINISHED_TAKEOVER} || echo yes"
    stands_by = f"; {takes_over}; [ ! -e {STANDS_BY} ] || cat {PARTNER}" if layout.site.partner else ""
    steps = {"restoring": (f"[ ! -e {UNFINISHED_RESTORE} ] || echo yes{stands_by}", "")}
    if layout.site.partner:
        steps[NOTE_STEP] = (note_release_command(app.name, ARGUMENT), "[0-9a-f]{12}")
    if layout.site.option(BackupOptions).bucket:
        allowed_paths = rf"{app.name}(\.json|-[0-9a-f]{{16}}|-[0-9a-f]{{12}}(\.[0-9a-f]{{16}}){{1,4}}\.json)"
        steps["keep ls"] = (f"{BACKUPS}/keep ls", "")
        steps |= {
            f"keep {verb}": (f"{BACKUPS}/keep {verb} {ARGUMENT}", allowed_paths) for verb in ("put", "rm", "live")
        }
    return steps


def metrics_scripts(app: App, verbs: Sequence[str], cause: str) -> Scripts:
    """Returns the scripts that record runs of these verbs as metrics and events. `cause` is a pattern."""
    name = "colonnade_verb_(end_timestamp_seconds|success|duration_seconds)"
    steps = {"event": _event_script(app, verbs, cause)}
    for verb in verbs:
        sample = rf'{name}\{{verb="{verb}",app="{app.name}"\}} {NUMBER}'
        line = f"# HELP {name} [A-Za-z0-9 .]{{1,80}}|# TYPE {name} gauge|{sample}"
        run = f"{verb}-{app.name}"
        steps[f"record {run}"] = (_piped_to(write_command(run)), f"(({line})\n){{1,9}}")
    return steps


def _event_script(app: App, verbs: Sequence[str], cause: str) -> tuple[str, str]:
    """Returns the script that records an event, and the pattern of its input.

    The events have a file of their own, so that the key pushes out no operator's events.
    """
    name, verb = events.METRIC, f"({'|'.join(verbs)})"
    labels = f'kind="{verb}",subject="",text="{verb} {app.name}(: {LABEL})?",cause="{cause}",at="{NUMBER}"'
    text = rf"# HELP {name} {re.escape(events.HELP)}\n# TYPE {name} gauge\n{name}\{{{labels}\}} {NUMBER}\n"
    return _piped_to(prepend_command(f"key-events-{app.name}", events.MOST)), text


def _piped_to(command: str) -> str:
    return f"printf %s {ARGUMENT} | {{ {command}; }}"
