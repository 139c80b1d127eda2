#!/usr/bin/python3
# managed by colonnade: change colonnade.toml and apply, not this file
"""run-granian --interface asgi|wsgi OPTION…: granian, whose application sees the client's address."""

from __future__ import annotations

import runpy
import sys
from typing import Any

import colonnade_forwarded
import granian.server

# An app may bring its own granian. Before 2.0 the server was one module.
SERVER = getattr(granian.server, "common", granian.server)
LOAD = SERVER.load_target


def load_target(*arguments: Any, **options: Any) -> Any:
    wrap = colonnade_forwarded.asgi if sys.argv[2] == "asgi" else colonnade_forwarded.wsgi
    return wrap(LOAD(*arguments, **options))


if __name__ == "__main__":
    SERVER.load_target = load_target
    runpy.run_module("granian", run_name="__main__")
