"""Visitors who log in, and then write a note and read nine pages in turn. Every answer is checked."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from http import HTTPStatus
from time import monotonic
from uuid import uuid4

import aiohttp

from colonnade.errors import UserError

QUERIES = 10
REQUESTS_PER_WRITE = 10


@dataclass(frozen=True)
class Entrance:
    """Where visitors reach the app."""

    domain: str
    addresses: Sequence[str]
    ca_cert: str


class Visitor:
    """One user with a session and one open connection."""

    def __init__(self, client: aiohttp.ClientSession, domain: str, number: int) -> None:
        self._client, self._domain, self._name = client, domain, f"user{number}"
        self._cookies: dict[str, str] = {}
        # Visitors write at different moments.
        self._requests = number
        self.notes: list[str] = []
        """The notes that the app has acknowledged."""

    async def log_in(self) -> None:
        await self._request("/login")
        await self._request("/login", {"username": self._name, "password": self._name})
        await self._write()

    async def visit(self, until: float, pause: float) -> list[float]:
        """Returns the seconds that each request took."""
        times = []
        while (began := monotonic()) < until:
            self._requests += 1
            await (self._read() if self._requests % REQUESTS_PER_WRITE else self._write())
            if (ended := monotonic()) < until:
                times.append(ended - began)
            await asyncio.sleep(pause)
        return times

    async def _write(self) -> None:
        note = uuid4().hex
        await self._request("/notes", {"text": note})
        self.notes.append(note)

    async def _read(self) -> None:
        response = await self._request("/")
        require_page(await response.text(), int(response.headers["X-Queries"]), self._name, self.notes[-1])

    async def _request(self, path: str, form: dict[str, str] | None = None) -> aiohttp.ClientResponse:
        """Posts the form, if there is one. Raises UserError unless a form leads to the overview and a page is found."""
        response = await self._client.request(
            "POST" if form else "GET",
            path,
            data=form and {**form, "csrfmiddlewaretoken": self._cookies["csrftoken"]},
            headers={"Cookie": "; ".join(f"{name}={value}" for name, value in self._cookies.items())},
            server_hostname=self._domain,
            allow_redirects=False,
        )
        await response.read()
        self._cookies |= {name: cookie.value for name, cookie in response.cookies.items()}
        answer = (response.status, response.headers.get("Location"))
        if answer != ((HTTPStatus.FOUND, "/") if form else (HTTPStatus.OK, None)):
            raise UserError(self._name, f"{path} answered {response.status}", detail=await response.text())
        return response


def require_page(page: str, queries: int, user: str, latest_note: str) -> None:
    """Raises UserError unless this is the user's whole overview."""
    for text in (f"Signed in as {user}.", latest_note, '<td class="title">', "</html>"):
        if text not in page:
            raise UserError(user, f"the page lacks {text}", detail=page)
    if queries != QUERIES:
        raise UserError(user, f"the page made {queries} queries instead of {QUERIES}")


@asynccontextmanager
async def logged_in(entrance: Entrance, count: int) -> AsyncIterator[list[Visitor]]:
    tls = ssl.create_default_context(cadata=entrance.ca_cert)
    headers = {"Host": entrance.domain, "Origin": f"https://{entrance.domain}", "Accept-Encoding": "gzip"}
    async with AsyncExitStack() as stack:
        visitors = []
        for number in range(count):
            client = aiohttp.ClientSession(
                f"https://{entrance.addresses[number % len(entrance.addresses)]}",
                connector=aiohttp.TCPConnector(ssl=tls),
                cookie_jar=aiohttp.DummyCookieJar(),
                headers=headers,
                timeout=aiohttp.ClientTimeout(30),
            )
            visitors.append(Visitor(await stack.enter_async_context(client), entrance.domain, number))
            await visitors[-1].log_in()
        yield visitors


async def visit(visitors: Sequence[Visitor], seconds: float, pause: float = 0) -> list[float]:
    """Returns the duration of each request that ended in time."""
    until = monotonic() + seconds
    by_visitor = await asyncio.gather(*(visitor.visit(until, pause) for visitor in visitors))
    return [time for times in by_visitor for time in times]
