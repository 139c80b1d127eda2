"""Customers' domains: names that an app lists itself, so that no configuration file has them."""

from __future__ import annotations

from colonnade.model.app import App
from colonnade.model.site import Site


def apps_with_custom_domains(site: Site) -> tuple[App, ...]:
    return tuple(app for app in site.apps if app.custom_domains)


def nginx_host(site: Site, app: App) -> str:
    """Returns the Host header under which nginx gets the requests for all custom domains of the app."""
    return f"{app.name.replace('_', '-')}.custom.{site.internal}"


def first_host(site: Site, app: App) -> str:
    """Returns the host whose access rules and rate limits hold on the app's custom domains too."""
    hosts = site.hosts_of(app)
    return next((host for host in hosts if host not in site.edge.redirected_hosts), hosts[0])


def state_path(app: App) -> str:
    """Returns the path below which load balancers answer with the state of a name."""
    return f"{app.prefix.rstrip('/')}/-/domains/"
