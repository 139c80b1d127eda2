"""The keys for an app's requests that its packages call for: `long_requests`, `concurrency` and `sticky`."""

from __future__ import annotations

import re
from collections.abc import Mapping

from colonnade.init.found_app import FoundApp

LONG_POLLS = {r"(?i)socket[.-]?io(?!-client)": "/socket.io/", r"\bmessage_bus\b": "/message-bus/"}
SESSION_IN_WORKER = re.compile(
    r"(?i)\b(?:(?:socket|engine)[.-]?io|sockjs|streamlit)\b(?![.-]?(?:client|parser|emitter))"
)
"""Packages whose session spans several requests, and lives in the worker that has opened it."""
DJANGO_REQUESTS = 10
"""Under ASGI, Django opens a connection to the database for each request."""


def add_request_limits(app: FoundApp, manifests: Mapping[str, str]) -> None:
    for source, text in manifests.items():
        for package, path in LONG_POLLS.items():
            if re.search(package, text) and path not in app.long_requests:
                app.long_requests.append(path)
                app.account.declare("setting", f"long polls at {path}", source).use("long_requests")
        if package_with_sessions := SESSION_IN_WORKER.search(text):
            app.is_sticky = True
            app.account.declare("setting", f"sessions of {package_with_sessions[0]}", source).use("sticky")
    is_asgi = "asgi" in app.keys or "asgi" in app.keys.get("command", "")
    if app.framework == "Django" and is_asgi and "pool" not in app.database:
        app.concurrency = DJANGO_REQUESTS
