"""Users who log in, and then write a note and read nine pages in turn, and readers of a public page.

Every answer is checked.
"""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from http import HTTPStatus
from uuid import uuid4

import aiohttp

from colonnade.errors import UserError

QUERIES = 10
REQUESTS_PER_WRITE = 10
PUBLIC_USER = "user99"
# Seconds. A visitor's connection stays open during the other side's turn.
KEEP_ALIVE = 300


@dataclass(frozen=True)
class Entrance:
    """Where visitors reach the app."""

    domain: str
    address: str
    ca_cert: str


class ServerError(UserError):
    """An answer with a status of 500 or more."""


class Visitor:
    """A browser with one open connection."""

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
        await self.write()

    async def use_app(self) -> None:
        """Makes the next request of a user who is logged in."""
        self._requests += 1
        await (self.read() if self._requests % REQUESTS_PER_WRITE else self.write())

    async def read_public_page(self, *, with_cookie: bool) -> bool:
        """Returns whether the page came from the cache, which a request with a cookie passes by."""
        self._cookies = {"theme": "dark"} if with_cookie else {}
        response = await self._request(f"/users/{PUBLIC_USER}")
        require_page(await response.text(), int(response.headers["X-Queries"]), PUBLIC_USER)
        return "Age" in response.headers

    async def write(self) -> None:
        note = uuid4().hex
        await self._request("/notes", {"text": note})
        self.notes.append(note)

    async def read(self) -> None:
        response = await self._request("/")
        self.require_overview(await response.text(), int(response.headers["X-Queries"]))

    def require_overview(self, page: str, queries: int) -> None:
        """Raises UserError unless the page shows this user, and this user's latest note."""
        require_page(page, queries, self._name, f"Signed in as {self._name}.", self.notes[-1])

    def request_text(self, path: str) -> bytes:
        """Returns this user's GET request as it is sent."""
        headers = f"Host: {self._domain}\r\nAccept-Encoding: gzip\r\nCookie: {self._cookie_header()}\r\n"
        return f"GET {path} HTTP/1.1\r\n{headers}\r\n".encode()

    def _cookie_header(self) -> str:
        return "; ".join(f"{name}={value}" for name, value in self._cookies.items())

    async def _request(self, path: str, form: dict[str, str] | None = None) -> aiohttp.ClientResponse:
        """Posts the form, if there is one. Raises UserError unless a form leads to the overview and a page is found."""
        headers = {"Cookie": self._cookie_header()} if self._cookies else {}
        response = await self._client.request(
            "POST" if form else "GET",
            path,
            data=form and {**form, "csrfmiddlewaretoken": self._cookies["csrftoken"]},
            headers=headers,
            server_hostname=self._domain,
            allow_redirects=False,
        )
        await response.read()
        self._cookies |= {name: cookie.value for name, cookie in response.cookies.items()}
        answer = (response.status, response.headers.get("Location"))
        if answer != ((HTTPStatus.FOUND, "/") if form else (HTTPStatus.OK, None)):
            error = ServerError if response.status >= HTTPStatus.INTERNAL_SERVER_ERROR else UserError
            raise error(self._name, f"{path} answered {response.status}", detail=await response.text())
        return response


def require_page(page: str, queries: int, user: str, *texts: str) -> None:
    """Raises UserError unless this is the user's whole overview, with these texts."""
    for text in (f"<h1>Tasks of {user}</h1>", *texts, '<td class="title">', "</html>"):
        if text not in page:
            raise UserError(user, f"the page lacks {text}", detail=page)
    if queries != QUERIES:
        raise UserError(user, f"the page made {queries} queries instead of {QUERIES}")


@asynccontextmanager
async def visitors_at(entrance: Entrance, count: int) -> AsyncIterator[list[Visitor]]:
    tls = ssl.create_default_context(cadata=entrance.ca_cert)
    headers = {"Host": entrance.domain, "Origin": f"https://{entrance.domain}", "Accept-Encoding": "gzip"}
    async with AsyncExitStack() as stack:
        visitors = []
        for number in range(count):
            client = aiohttp.ClientSession(
                f"https://{entrance.address}",
                connector=aiohttp.TCPConnector(ssl=tls, keepalive_timeout=KEEP_ALIVE),
                cookie_jar=aiohttp.DummyCookieJar(),
                headers=headers,
                timeout=aiohttp.ClientTimeout(30),
            )
            visitors.append(Visitor(await stack.enter_async_context(client), entrance.domain, number))
        yield visitors
