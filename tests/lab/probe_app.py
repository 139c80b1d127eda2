"""An ASGI app that says what it has received, and answers as it is told to.

The header `X-Probe` holds its orders as JSON. It runs on servers too, so it imports nothing of the tests.
"""

import asyncio
import hashlib
import json
import os


async def probe(scope, receive, send):
    headers = [(name.decode("latin-1"), value.decode("latin-1")) for name, value in scope["headers"]]
    orders = json.loads(dict(headers).get("x-probe", "{}"))
    if mark := orders.get("crash"):
        print(f"crashing for {mark}", flush=True)
        os._exit(1)
    await asyncio.sleep(orders.get("wait", 0))
    body, has_more = hashlib.sha256(), True
    while has_more:
        message = await receive()
        body.update(message.get("body", b""))
        has_more = message.get("more_body", False)
    seen = {
        "method": scope["method"],
        "path": scope["raw_path"].decode("latin-1"),
        "query": scope["query_string"].decode("latin-1"),
        "headers": sorted(headers),
        "body": body.hexdigest(),
        "client": scope["client"][0],
        "scheme": scope["scheme"],
    }
    await answer(send, json.dumps(seen).encode(), orders, has_body=scope["method"] != "HEAD")


async def answer(send, first_line, orders, has_body):
    status = orders.get("status", 200)
    parts = [first_line + b"\n", *(b"x" * size for size in orders.get("parts", ()))]
    headers = [(name.encode(), value.encode()) for name, value in orders.get("headers", ())]
    headers += [(b"set-cookie", b"c%d=" % number + b"x" * 1000) for number in range(orders.get("cookies", 0))]
    if orders.get("length") and has_body and status not in (204, 304):
        headers.append((b"content-length", b"%d" % sum(map(len, parts))))
    await send({"type": "http.response.start", "status": status, "headers": headers})
    for part in parts if has_body and status not in (204, 304) else ():
        await send({"type": "http.response.body", "body": part, "more_body": True})
        await asyncio.sleep(orders.get("pause", 0))
    await send({"type": "http.response.body"})


def beside(application):
    async def app(scope, receive, send):
        is_probe = scope["type"] == "http" and scope["path"].startswith("/probe")
        await (probe if is_probe else application)(scope, receive, send)

    return app
