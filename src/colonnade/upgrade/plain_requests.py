"""Before 0.8, web servers sent plain HTTP to the workers of a `command` or an image. Now they use relays. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from colonnade.components.local_proxy.api import CONFIG, DRAINED, NAME, relay, relay_sections
from colonnade.components.nginx.api import NginxOptions
from colonnade.model.actual import Actual
from colonnade.model.app import uses_tls
from colonnade.model.layout import Layout
from colonnade.model.plan import PREPARE, Change, Plan
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role, Server, Site, host_port
from colonnade.onhost.steps.plan_steps import RunTask
from colonnade.upgrade.releases import is_from_before

COMPONENT = "endpoints"
# A reload returns before the new process listens. A proxy that does not run reads the file when it starts.
RELOAD = (
    f"systemctl is-active --quiet {NAME} || exit 0; "
    f"systemctl reload {NAME} && until test -S {relay.SOCKET}; do sleep 0.1; done"
)


def sends_plain_requests(site: Site, server: Actual) -> bool:
    runtimes = (*(app.runtime for app in site.apps), *server.facts.runtimes.values())
    is_old = NAME in server.manifest["units"] and is_from_before("0.8.0", server)
    return is_old and not site.has_one_server and not all(map(uses_tls, runtimes))


def start_relays_first(plan: Plan, layout: Layout, actual: Mapping[str, Actual]) -> Plan:
    """Lets every relay listen before the first web server uses it. The proxies get their new files one at a time."""
    site = layout.site
    servers = [s for s in site.servers if s.name in actual and sends_plain_requests(site, actual[s.name])]
    # An older proxy lacks the relay's certificate, and its upgrade may fail requests.
    relays = [s for s in servers if relay_sections(layout, s) and not is_from_before("0.7.0", actual[s.name])]
    starts = (_start_relay(layout, server) for server in relays)
    uses = (change for server in servers if server.has(Role.WEB) for change in _before_use(server, relays))
    return replace(plan, changes=(*starts, *uses, *plan.changes))


def _start_relay(layout: Layout, server: Server) -> Change:
    sections, buffer = relay_sections(layout, server), layout.site.option(NginxOptions).header_buffer_kb * 1024
    script = shell_script("upgrade", "add-relay", CONFIG=CONFIG, SECTIONS=sections, BUFFER=buffer)
    return _task(server, PREPARE, "start of the relay", f"{script} || exit; {RELOAD}")


def _before_use(web: Server, relays: Sequence[Server]) -> Iterator[Change]:
    """Yields what a web server does before its proxy gets the new files."""
    addresses = " ".join(host_port(server.address, relay.PORT) for server in relays)
    yield _task(web, COMPONENT, "connection to each relay", shell_script("upgrade", "reach-relays", RELAYS=addresses))
    # At a reload, the port and the use of TLS in the state file replace those of the configuration.
    script = shell_script("upgrade", "relay-drained-workers", FILE=DRAINED, OWN=web.name, PORT=relay.PORT)
    yield _task(web, COMPONENT, "relays of drained workers", script)


def _task(server: Server, phase: str, name: str, script: str) -> Change:
    key = f"{COMPONENT}/{name}"
    step = RunTask(op="task", component=COMPONENT, name=name, command=script, within=60, key=key, stamp="")
    return Change(server.name, phase, "run", name, step=step)
