"""What a name's DNS records are, and what is unknown about them."""

from __future__ import annotations

import asyncio
import socket
import time
from collections.abc import Callable
from dataclasses import replace
from typing import NoReturn

import pytest

from colonnade.observe import dns_lookup
from colonnade.observe.acme_challenge import challenge_problems
from colonnade.observe.dns_lookup import dns_problems
from tests.sites import LETSENCRYPT, VAULT, example, with_options


def missing(*_: object, **__: object) -> NoReturn:
    raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")


def failing(*_: object, **__: object) -> NoReturn:
    raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")


def slow(*_: object, **__: object) -> None:
    time.sleep(0.01)


@pytest.mark.parametrize(
    ("resolver", "text"),
    [
        (missing, "trio.example.com has no DNS record"),
        (failing, "trio.example.com cannot be looked up in DNS at the moment: Temporary failure in name resolution"),
        (slow, "trio.example.com cannot be looked up in DNS at the moment: no answer in"),
    ],
)
def test_only_a_missing_record_is_reported_as_missing(
    monkeypatch: pytest.MonkeyPatch, resolver: Callable[..., None], text: str
) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", resolver)
    monkeypatch.setattr(dns_lookup, "TIMEOUT", 0 if resolver is slow else 60)
    site = with_options(example("trio"), LETSENCRYPT)
    problems = [
        *asyncio.run(dns_problems(replace(site, vips=()))),
        *asyncio.run(challenge_problems(site, VAULT, serving=False)),
    ]
    assert len(problems) == 2 and all(problem.startswith(text) for problem in problems)
