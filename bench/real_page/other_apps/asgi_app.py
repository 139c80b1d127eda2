"""The tracker's overview in Starlette: a session in Valkey, and ten queries through a pool of psycopg."""

import json
import os
import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from html import escape
from pathlib import Path
from urllib.parse import parse_qsl

from psycopg import AsyncRawCursor
from psycopg_pool import AsyncConnectionPool
from redis.asyncio import Redis
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response
from starlette.routing import Route

QUERIES = json.loads(Path(__file__).with_name("queries.json").read_text())
OPTIONS = {"autocommit": True, "cursor_factory": AsyncRawCursor}
# The rivals have only the second variable.
URL = os.environ.get("DATABASE_DIRECT_URL") or os.environ["DATABASE_URL"]
pool = AsyncConnectionPool(URL, kwargs=OPTIONS, open=False)
cache = Redis.from_url(os.environ["REDIS_URL"])


async def query(text: str, *values: object) -> list[tuple[object, ...]]:
    async with pool.connection() as connection:
        return await (await connection.execute(text, values)).fetchall()


async def form_of(request: Request) -> dict[str, str]:
    return dict(parse_qsl((await request.body()).decode()))


async def user_of(request: Request) -> int:
    return int(await cache.get(request.cookies["session"]))


async def login(request: Request) -> Response:
    if request.method == "GET":
        return Response(headers={"Set-Cookie": "csrftoken=unused"})
    ((user,),) = await query("SELECT id FROM auth_user WHERE username = $1", (await form_of(request))["username"])
    await cache.set(session := secrets.token_hex(), user)
    return RedirectResponse("/", 302, {"Set-Cookie": f"session={session}"})


async def add_note(request: Request) -> Response:
    insert = "INSERT INTO tracker_note (author_id, text, written) VALUES ($1, $2, now()) RETURNING id"
    await query(insert, await user_of(request), (await form_of(request))["text"])
    return RedirectResponse("/", 302)


async def overview(request: Request) -> Response:
    if "session" not in request.cookies:
        return RedirectResponse("/login", 302)
    user = await user_of(request)
    results = [await query(text, user) for text in QUERIES.values()]
    name = escape(results[0][0][0])
    cells = "".join(f'<td class="title">{escape(str(cell))}</td>' for rows in results for row in rows for cell in row)
    page = f"<html>Signed in as {name}.<h1>Tasks of {name}</h1><table><tr>{cells}</tr></table></html>"
    return HTMLResponse(page, headers={"X-Queries": str(len(results))})


async def health(request: Request) -> Response:
    return Response("ok\n")


@asynccontextmanager
async def lifespan(app: Starlette) -> AsyncIterator[None]:
    async with pool:
        yield


routes = [
    Route("/", overview),
    Route("/login", login, methods=["GET", "POST"]),
    Route("/notes", add_note, methods=["POST"]),
    Route("/healthz", health),
]
app = Starlette(routes=routes, lifespan=lifespan)
