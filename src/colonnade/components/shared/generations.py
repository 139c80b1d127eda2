"""How HAProxy and the monitors see a worker's two instances, `1` and `1b`. One serves, and the other starts or ends."""

from __future__ import annotations

from colonnade.onhost.lib.unit_names import SUFFIXES

PLAIN = ".http"
"""After the name of a worker without TLS: what HAProxy remembers of a server includes that."""


def line_name(name: str, tls: bool) -> str:
    """Returns the name of HAProxy's server line for a worker's instance, `app1-2` or `app1-2.http`."""
    return name if tls else name + PLAIN


def worker_name(name: str) -> str:
    """Returns `app1-2` for both of its instances, `app1-2` and `app1-2b`, with TLS or without."""
    return name.removesuffix(PLAIN).removesuffix(SUFFIXES[1])


def active(selector: str = "", state: str = "active") -> str:
    """Returns PromQL for whether each unit is active, by server and name. One instance of a worker is enough."""
    named = f'label_replace(node_systemd_unit_state{{state="{state}"{selector}}}, "unit", "$1", "name", "(.+)")'
    joined = f'label_replace({named}, "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")'
    return f'label_replace(max by (server, unit) ({joined}), "name", "$1", "unit", "(.+)")'
