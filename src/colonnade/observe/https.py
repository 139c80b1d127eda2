"""One HTTPS request from this computer to an address of the site, as a visitor would make it."""

from __future__ import annotations

import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType

from colonnade.onhost.lib.time_limit import wait_at_most
from colonnade.onhost.steps.https import exchange

NO_HEADERS: Mapping[str, str] = MappingProxyType({})
# Bytes of a body: about what TCP sends before its first acknowledgement. The rest would measure this computer's link.
BEGINNING = 16_000


@dataclass(frozen=True)
class Answer:
    status: int
    headers: dict[str, str]
    """Names in lower case."""


async def get(
    address: str,
    host: str,
    path: str,
    context: ssl.SSLContext,
    within: float,
    port: int = 443,
    headers: Mapping[str, str] = NO_HEADERS,
    most: float = BEGINNING,
) -> Answer:
    """Reads an answer up to `most` bytes of its body, and returns its head.

    Raises OSError when there is no answer, and TimeoutError after `within` seconds.
    """
    return Answer(*await wait_at_most(exchange((address, port), host, path, headers, context, most), within))
