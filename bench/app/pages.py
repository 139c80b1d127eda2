"""An app without packages: the smallest page, a page that is bound by the processor, and a WebSocket that echoes."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable
from typing import Any

# Seconds of processor time. Not a number of loops: a core is slower while its neighbour works.
WORK = 0.005
Message = dict[str, Any]


async def app(
    scope: Message, receive: Callable[[], Awaitable[Message]], send: Callable[[Message], Awaitable[None]]
) -> None:
    if scope["type"] == "http":
        end = time.thread_time() + (WORK if scope["path"] == "/work" else 0)
        while time.thread_time() < end:
            sum(range(1000))
        await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"3")]})
        await send({"type": "http.response.body", "body": b"ok\n"})
        return
    while (message := await receive())["type"] != "websocket.disconnect":
        if message["type"] == "websocket.connect":
            await send({"type": "websocket.accept"})
        elif message["type"] == "websocket.receive":
            await send({"type": "websocket.send", "text": message["text"]})
        else:
            await send({"type": f"{message['type']}.complete"})
            if message["type"] == "lifespan.shutdown":
                return
