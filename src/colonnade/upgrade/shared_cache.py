"""Converts a site of 0.1.0, whose apps share one Valkey, to a Valkey for each app with the same data. Pure.

The two kinds cannot replicate from each other, so the cache cannot change a server at a time. All servers change
together, and the local proxies hold new connections until the new primaries answer.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from dataclasses import replace

from colonnade.components.app.api import account
from colonnade.components.local_proxy import api as local_proxy
from colonnade.components.valkey.api import ASK, DATA, memory
from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.plan import RETIRE, Change, Plan
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.steps.plan_steps import RunTask

UNIT = "valkey-server.service"
PORT, ENDPOINT_PORT = 6379, 16379
# Phases. Each ends on all servers before the next one begins.
CHECK, HOLD, MOVE = "cache-check", "cache-hold", "cache-move"
EFFECT = "sessions wait a few seconds, once, while each app gets a copy of the shared cache"
# Saving and copying a cache of some gigabytes.
SECONDS = 600
# Once the shared Valkey has stopped, `ask` may be the new one.
IF_RUNNING = f"systemctl -q is-active {UNIT} || exit 0"
HELD = f"{DATA}/held"
INFO = f"{ASK} {PORT} INFO"


def runs_shared_cache(actual: Actual) -> bool:
    return bool(actual.manifest["units"].get(UNIT, {}).get("running"))


def convert_shared_cache(plan: Plan, layout: Layout, actual: Mapping[str, Actual]) -> Plan:
    """Adds the conversion to the plan.

    It runs in the firewall's turn, because the new firewall closes the shared cache's port. All servers must take
    part: the first cache server becomes the primary, with its own data.
    """
    changes = [_rescheduled(change) for change in plan.changes]
    for server in layout.site.servers:
        if server.name in actual:
            changes = _with_steps(changes, layout, server, runs_shared_cache(actual[server.name]))
    at = next(i for i, phase in enumerate(plan.phases) if "nftables" in phase)
    return replace(plan, phases=(*plan.phases[:at], (CHECK,), (HOLD,), (MOVE,), *plan.phases[at:]), changes=(*changes,))


def _rescheduled(change: Change) -> Change:
    """Moves a change into the conversion's phases if it belongs there.

    Changes marked `first` run everywhere at once.
    """
    if change.component == "nftables" or (change.component, change.step["op"]) == ("endpoints", "files"):
        return replace(change, component=HOLD, first=True)
    if change.component == "valkey":
        effect = EFFECT if change.target == UNIT else "none"
        return replace(change, component=MOVE, first=True, effect=effect)
    if change.step["op"] == "remove":
        # Until its turn, a daemon that crashes needs its old files.
        return replace(change, component=RETIRE)
    return change


def _with_steps(changes: list[Change], layout: Layout, server: Server, is_shared: bool) -> list[Change]:
    """Adds the server's tasks of the conversion before and after the changes.

    The unit of the shared Valkey is the last of its component: an interrupted apply repeats all before it.
    """
    before, after = list[Change](), list[Change]()
    if is_shared:
        before.append(_task(server, CHECK, "check shared cache", _check(layout, server)))
        before.append(_task(server, MOVE, "copy shared cache", _copy(layout.site)))
    if server.has(Role.APP):
        after.append(_task(server, HOLD, "hold cache connections", _hold(layout.site)))
    if is_shared:
        # A primary that stops waits for its replicas, so they stop a phase later.
        stop = f"{IF_RUNNING}; touch {HELD}; if {INFO} | grep -q ^role:master; then systemctl stop {UNIT}; fi"
        after.append(_task(server, HOLD, "stop cache primary", stop))
    return [*before, *changes, *after]


def _task(server: Server, phase: str, name: str, command: str) -> Change:
    """Returns a change that runs a shell command of the conversion."""
    step = RunTask(
        op="task", component="valkey", name=name, command=command, within=SECONDS, key=f"valkey/{name}", stamp=""
    )
    return Change(server.name, phase, "run", name, first=True, step=step)


def _check(layout: Layout, server: Server) -> str:
    """Returns a shell script that fails if this server's copy is stale, or too large for an app's Valkey."""
    # After an interruption the primary may have stopped for good; then nothing has been written since.
    is_current = f"{INFO} | grep -qE '^(role:master|master_link_status:up)' || test -e {HELD}"
    stale = "this replica of the cache has lost its primary; wait until it follows one again"
    lines = [IF_RUNNING, f"{is_current} || {{ echo '{stale}'; exit 1; }}"]
    share = min(memory(layout, server).values())
    if share and len(layout.site.apps) > 1:
        fits = f"{INFO} | awk -F: '$1 == \"used_memory\" {{ exit $2 + 0 > {share} }}'"
        full = f"each app gets a copy of the cache, which has more than {share >> 20}M; raise max_memory in [cache]"
        lines.append(f"{fits} || {{ echo '{full}'; exit 1; }}")
    return "\n".join(lines)


def _hold(site: Site) -> str:
    """Returns a shell command that makes the endpoint open the new ports.

    Until the next boot, running workers reach them at the old port.
    """
    rules = "\n".join(_redirects(site))
    chain = f"chain output {{\ntype nat hook output priority -100\n{rules}\n}}"
    table = "table ip colonnade_cache"
    ruleset = f"{table}\ndelete {table}\n{table} {{\n{chain}\n}}"
    # Not `systemctl reload`: that runs as the user of the new unit file, who may not signal the old process.
    reload = f"systemctl kill --kill-whom=main --signal=USR2 {local_proxy.NAME}"
    return f"{reload} && echo {shlex.quote(ruleset)} | nft -f -"


def _redirects(site: Site) -> Iterator[str]:
    """Yields an nftables rule for each app that redirects the old cache port to its new one."""
    for app in site.apps:
        old_endpoint = f"ip daddr 127.0.0.1 tcp dport {ENDPOINT_PORT}"
        yield f"meta skuid {account(app.name)} {old_endpoint} redirect to :{app.cache_port}"


def _copy(site: Site) -> str:
    """Returns a shell script that gives each app a copy of the whole cache.

    All apps used database 0, so nothing tells whose a key is.
    """
    old = f"{DATA}/appendonlydir"
    lines = ["set -e", f"systemctl disable -q --now {UNIT}", f"test -d {old} || exit 0"]
    for app in site.apps:
        new = f"{DATA}/apps/{app.name}"
        lines += [f"rm -rf {new}/appendonlydir", f"cp -r {old} {new}", f"chown -R --reference={new} {new}"]
    # Renamed first: a repeated run must not copy half of it.
    lines += [f"sync -f {DATA}", f"mv {old} {old}.copied", f"rm -rf {old}.copied {DATA}/sentinel.conf {HELD}"]
    return "\n".join(lines)
