"""The pages of an app that drills request."""

from __future__ import annotations

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.spec.tables.values import (
    URL_PATH,
    Line,
    Text,
)


class DrillTable(Table):
    """Pages that a drill's load asks for, so that it can tell what visitors would have seen."""

    read: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of a page that only reads. Without the key, drills request the path in `health`.",
    )
    write: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of a page that writes. Drills send `body` to that page in a POST.",
    )
    body: Text = Field(
        default="",
        examples=['{"key": "{key}", "name": "drill"}'],
        description="The JSON that drills post to `write`. `{key}` in the JSON becomes a new UUID for each request.",
    )
    done: Line | None = Field(
        default=None,
        examples=["/done/{key}"],
        description="The path of a page that answers with 200 once the work for `{key}` is done, and with 404 until "
        "then. After a fault, drills ask it about each write that the app has accepted.",
    )
    session: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of a page that counts visits in the session, and answers with JSON.",
    )
    counter: str = Field(
        default="visits", description="The key under which the JSON of the `session` page has the number of visits."
    )
    rate: int = Field(
        default=30,
        ge=1,
        le=5000,
        description="The number of reads that a drill sends each second. The drill sends a fifth as many writes.",
    )
    socket: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of a WebSocket that saves each message and then echoes the message.",
    )
    events: str | None = Field(
        default=None,
        pattern=URL_PATH,
        description="The path of a stream of server-sent events, which has every message that `socket` has saved.",
    )
