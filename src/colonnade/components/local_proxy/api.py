"""What other code may import of this component."""

from colonnade.components.local_proxy import (
    GATE_HEADER,
    LOGIN_LUA,
    NAME,
    NO_WORKER,
    SOCKET,
    USER,
    gate_password,
    worker_drains,
)

__all__ = ["GATE_HEADER", "LOGIN_LUA", "NAME", "NO_WORKER", "SOCKET", "USER", "gate_password", "worker_drains"]
