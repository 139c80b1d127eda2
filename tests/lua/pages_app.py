"""An app for real application servers. It notes each request in the file `begun`; `?until=FILE` waits for a file."""

import ctypes
import time
from pathlib import Path
from urllib.parse import parse_qsl


def wait_for(name):
    while name and not Path(name).exists():
        time.sleep(0.05)


def freeze():
    """Waits without releasing the interpreter's lock."""
    semaphore = ctypes.create_string_buffer(64)
    libc = ctypes.PyDLL(None)
    libc.sem_init(semaphore, 0, 0)
    libc.sem_wait(semaphore)


def rows(query):
    for _ in range(int(query["rows"])):
        yield b"row\n" * int(query.get("width", 1))
        time.sleep(float(query.get("pause", 0)))
    wait_for(query.get("then"))
    if query.get("end") == "error":
        raise RuntimeError("the query has failed")
    if query.get("end") == "text":
        yield "not bytes"


def late_status(start_response):
    start_response("404 Not Found", [])
    yield b"late"


def wsgi(environ, start_response):
    path, query = environ["PATH_INFO"], dict(parse_qsl(environ["QUERY_STRING"]))
    with Path("begun").open("a") as begun:
        begun.write(f"{path}\n")
    wait_for(query.get("until"))
    if path == "/freeze":
        freeze()
    if path == "/late":
        return late_status(start_response)
    start_response("200 OK", [("Content-Length", query["length"])] if "length" in query else [])
    return rows(query) if "rows" in query else [b"ok"]


async def asgi(scope, receive, send):
    if scope["type"] == "http":
        if scope["path"] == "/freeze":
            freeze()
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"ok", "more_body": scope["path"] == "/stream"})
        while scope["path"] == "/stream" and (await receive())["type"] != "http.disconnect":
            pass
    elif scope["type"] == "websocket":
        await receive()
        await send({"type": "websocket.accept"})
        while text := (await receive()).get("text"):
            await send({"type": "websocket.send", "text": text})
