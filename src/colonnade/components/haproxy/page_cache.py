"""The load balancers' cache of the pages that apps mark as public. docs/design/page-cache.md"""

from __future__ import annotations

from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.haproxy.proxy_headers import IN_LIST
from colonnade.components.local_proxy.api import GATE_HEADER
from colonnade.components.shared.rendering import render
from colonnade.model.layout import Layout
from colonnade.model.site import Role

RULES = "/etc/haproxy/page-cache.cfg"
"""Of the template alone: its lines are part of the configuration."""
PARTS = ("frontend", "checks", "sections")
# HAProxy takes all of it at its start, and so does each process that a reload has replaced.
MEGABYTES = 32
LARGEST_PAGE = 1024 * 1024
LONGEST_SECONDS = 3600
# Seconds for which an app's version is believed. Web servers with too much to do may miss a few requests for it.
VERSION_SECONDS = 5


def page_cache_rules(layout: Layout, checks_socket: str) -> dict[str, str]:
    """Returns the parts of HAProxy's configuration by name. They are empty unless an app has `page_cache`."""
    site = layout.site
    apps = [app for app in site.apps if app.page_cache]
    if not apps:
        return dict.fromkeys(PARTS, "")
    context = {
        "apps": apps,
        "edge": site.edge,
        "options": site.option(HaproxyOptions),
        "from_proxy": IN_LIST,
        "gate": GATE_HEADER,
        "webs": [(site.by_name[listener.server], listener) for listener in layout.listeners_of("nginx", "web")],
        "web_name": site.role_name(Role.WEB),
        "checks_socket": checks_socket,
        "megabytes": MEGABYTES,
        "largest": LARGEST_PAGE,
        "longest": LONGEST_SECONDS,
        "version_seconds": VERSION_SECONDS,
    }
    return {part: render("haproxy", RULES, part=part, **context) for part in PARTS}
