"""Prometheus on every monitor: each scrapes the entire site and evaluates the same rules."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache, lru_cache

from colonnade.components.forwarding.api import remote_write, remote_write_files
from colonnade.components.prometheus.alerts import alerts
from colonnade.components.prometheus.annotations import Annotator
from colonnade.components.prometheus.configuration import RULES_DIRECTORY, configuration
from colonnade.components.prometheus.options import PrometheusOptions
from colonnade.components.prometheus.rules import rule_groups
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.rendering import as_yaml, render
from colonnade.components.shared.server_certificate import ask_monitor, server_certificate
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.component import Component
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout, Listener, Offer
from colonnade.model.probe import Probe
from colonnade.model.resources import Directory, File, Package, Resource, Unit
from colonnade.model.rules import Rule
from colonnade.model.site import Role, Server, Site

PORT = 9090
CLIENTS = (Authority.MONITORING, Authority.DASHBOARD)
CONFIG = "/etc/prometheus/prometheus.yml"
RULES = f"{RULES_DIRECTORY}/colonnade.yml"
WEB = "/etc/prometheus/web.yml"
DEFAULTS = "/etc/default/prometheus"
DATA = "/var/lib/prometheus"
DROP_IN = "/etc/systemd/system/prometheus.service.d/50-colonnade.conf"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields Prometheus' port, its server certificate, and the certificate with which it scrapes."""
    yield Listener(
        "prometheus",
        "web",
        server.name,
        PORT,
        allow=(Role.MONITOR,),
        health="/-/ready",
        metrics="/metrics",
        clients=CLIENTS,
    )
    yield server_certificate("prometheus", site, server, "prometheus")
    # What a monitor shows wherever it asks for numbers; Alertmanagers show it to each other.
    yield server_certificate("monitor", site, server, "prometheus", authority=Authority.MONITORING)


def rules(layout: Layout) -> str:
    """Returns the text of Prometheus' rules file, with the rules of all components."""
    site = layout.site
    partner_environment = site.partner.environment if site.partner else None
    annotator = Annotator(site.option(PrometheusOptions).runbooks, site.environment, partner_environment)
    return _rules_file(layout.rules, annotator)


@lru_cache(maxsize=16)
def _rules_file(rules: tuple[Rule, ...], annotator: Annotator) -> str:
    """Renders the rules as YAML.

    The result is the same on every monitor, and mostly the same after a change of the site.
    """
    return as_yaml({"groups": rule_groups(rules, annotator)})


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields Prometheus' package, configuration, rules and unit."""
    certificate = layout.certificate("prometheus", server)
    yield Package("prometheus")
    yield Package("curl")
    yield Directory(RULES_DIRECTORY)
    # Debian lets everybody read what was measured, apps on the same server too.
    yield Directory(DATA, "prometheus", "prometheus", 0o750)
    yield File(RULES, rules(layout), check="promtool check rules {path}")
    forwarded = remote_write(layout, server)
    yield from remote_write_files(layout)
    yield File(CONFIG, configuration(layout) + forwarded, check="promtool check config {path}")
    yield File(
        WEB,
        render("prometheus", WEB, tls=certificate, clients=trusted_path(*CLIENTS)),
        check="promtool check web-config {path}",
    )
    options = layout.site.option(PrometheusOptions)
    arguments = render("prometheus", DEFAULTS, server=server, port=PORT, web=WEB, options=options, forwards=forwarded)
    yield File(DEFAULTS, arguments)
    yield File(DROP_IN, drop_in())
    yield Unit(
        "prometheus.service",
        restart_on=(DEFAULTS, WEB, DROP_IN),
        reload_on=(CONFIG, RULES),
        ready=ask_monitor(layout, server, PORT, "/-/ready"),
        effect="other monitors collect the metrics, or graphs have a gap",
    )


@cache
def drop_in() -> str:
    return render("prometheus", DROP_IN)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    """Yields the probe of Prometheus' readiness page."""
    yield Probe("prometheus", "prometheus.service", ask_monitor(layout, server, PORT, "/-/ready"))


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields Prometheus' faults: killed, frozen and stopped."""
    yield from daemon_faults(Daemon("prometheus", "prometheus.service", server.name))


COMPONENT = Component(
    name="prometheus",
    section="monitor",
    options=PrometheusOptions,
    roles=frozenset({Role.MONITOR}),
    after=("alertmanager", "exporters"),
    listen=listen,
    resources=resources,
    probes=probes,
    alerts=alerts,
    faults=faults,
    manual_upgrades=("prometheus",),
)
