"""Each worker has two instances, `1` and `1b`: one serves, the other starts the next release or ends the last."""

from __future__ import annotations

import re
from functools import cache

SUFFIXES = ("", "b")
"""Of an instance's name, by generation."""
PROCESSES = "colonnade-([^-@]+)-.+@[0-9]+[b-z]?[.]service"
"""A regular expression for the units of all processes. Its group is the app."""
PLAIN = ".http"
"""After the name of a worker without TLS: what HAProxy remembers of a server includes that."""


def instance(worker: int, generation: int) -> str:
    return f"{worker}{SUFFIXES[generation]}"


def line_name(name: str, tls: bool) -> str:
    """HAProxy's server line for a worker's instance, `app1-2` or `app1-2.http`."""
    return name if tls else name + PLAIN


def generation(name: str) -> int:
    """Of an instance's name."""
    return int(name.removesuffix(PLAIN).endswith(SUFFIXES[1]))


def worker_name(name: str) -> str:
    """`app1-2` for both of its instances, `app1-2` and `app1-2b`, with TLS or without."""
    return name.removesuffix(PLAIN).removesuffix(SUFFIXES[1])


@cache
def either(unit: str) -> str:
    """Returns a regular expression for the unit of a worker or process in any generation, without `.service`."""
    return re.sub(r"(@\d+)$", r"\1[b-z]?", unit.removesuffix(".service"))


def active(selector: str = "", state: str = "active") -> str:
    """PromQL: whether each unit is active, by server and name. Of a worker's instances one is enough."""
    named = f'label_replace(node_systemd_unit_state{{state="{state}"{selector}}}, "unit", "$1", "name", "(.+)")'
    joined = f'label_replace({named}, "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")'
    return f'label_replace(max by (server, unit) ({joined}), "name", "$1", "unit", "(.+)")'
