"""What other code may import of this component."""

from colonnade.components.local_proxy import (
    DRAINED,
    GATE_HEADER,
    NO_WORKER,
    USER,
    WORKER_COOKIE,
    gate_password,
    record_watch,
    relay,
    worker_drains,
)
from colonnade.components.local_proxy.paths import CONFIG, NAME, SOCKET
from colonnade.components.local_proxy.scripts import LOGIN_LUA
from colonnade.components.local_proxy.worker_members import drainable_servers, relay_sections

__all__ = [
    "CONFIG",
    "DRAINED",
    "GATE_HEADER",
    "LOGIN_LUA",
    "NAME",
    "NO_WORKER",
    "SOCKET",
    "USER",
    "WORKER_COOKIE",
    "drainable_servers",
    "gate_password",
    "record_watch",
    "relay",
    "relay_sections",
    "worker_drains",
]
