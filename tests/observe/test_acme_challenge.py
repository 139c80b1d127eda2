"""Before a CA is asked: does each name lead here, and is its challenge answered?"""

from __future__ import annotations

import asyncio
import socket
from dataclasses import replace

import dns.name
import dns.resolver
import pytest
from lexicon.exceptions import ProviderNotAvailableError

from colonnade.components.public_certificates.names import thumbprint
from colonnade.components.public_certificates.options import DnsTable
from colonnade.model.site import Site, VirtualAddress
from colonnade.observe.acme_challenge import challenge_problems
from colonnade.onhost.programs.public_certificates import dns_record
from tests.sites import LETSENCRYPT, VAULT, example, with_options

RIGHT = f"HTTP/1.1 200 OK\r\n\r\ncolonnade.{thumbprint(VAULT, LETSENCRYPT)}"


def site(domain: str, vip: str = "127.0.0.1") -> Site:
    trio = with_options(example("trio"), LETSENCRYPT)
    return replace(trio, domain=domain, vips=(VirtualAddress(vip, "a"),))


def answered(site: Site, answer: str) -> tuple[str, ...]:
    """What is said of a site whose load balancer gives this answer."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(answer.encode())
        writer.close()

    async def ask() -> tuple[str, ...]:
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            return await challenge_problems(site, VAULT, serving=True, port=port)

    return asyncio.run(ask())


def test_the_right_answer_is_enough_whatever_the_address() -> None:
    assert answered(site("127.0.0.1", vip="203.0.113.20"), RIGHT) == ()


def test_another_web_server_on_port_80() -> None:
    (problem,) = answered(site("127.0.0.1"), "HTTP/1.1 404 Not Found\r\n\r\n")
    assert "is answered by something else: HTTP/1.1 404 Not Found" in problem


def test_a_closed_port() -> None:
    (problem,) = asyncio.run(challenge_problems(site("127.0.0.1"), VAULT, serving=True, port=1))
    assert "does not answer" in problem


def test_a_dns_provider_that_lets_nobody_in(monkeypatch: pytest.MonkeyPatch) -> None:
    """Said for wildcards alone."""
    monkeypatch.setattr(dns.resolver, "zone_for_name", dns.name.from_text)
    table = DnsTable(provider="ddns", secrets={"auth_token": "DNS_TOKEN"})
    trio = site("127.0.0.1", vip="127.0.0.1")
    wild = replace(trio, apps=(replace(trio.apps[0], hosts=("*.127.0.0.1",)),))
    vault = replace(VAULT, values=(("DNS_TOKEN", "hmac-sha256:key:c2VjcmV0"),))
    problems = asyncio.run(
        challenge_problems(with_options(wild, LETSENCRYPT.model_copy(update={"dns": table})), vault, serving=False)
    )
    assert problems[-1] == (
        "the DNS zone of *.127.0.0.1 cannot be changed at ddns: "
        "AuthenticationError: No DDNS server provided, use --ddns-server"
    )


def test_a_dns_provider_whose_library_is_only_on_the_servers(monkeypatch: pytest.MonkeyPatch) -> None:
    def client(settings: object, name: str) -> None:
        raise ProviderNotAvailableError("pip install dns-lexicon[route53]")

    monkeypatch.setattr(dns_record, "client", client)
    trio, options = site("127.0.0.1"), LETSENCRYPT.model_copy(update={"dns": DnsTable(provider="route53")})
    wild = replace(trio, apps=(replace(trio.apps[0], hosts=("*.127.0.0.1",)),))
    problems = asyncio.run(challenge_problems(with_options(wild, options), VAULT, serving=False))
    assert problems[-1].startswith("the login at route53 was not checked")


@pytest.mark.parametrize(
    ("domain", "words"),
    [
        ("none.invalid", "has no DNS record: it needs one with 203.0.113.20"),
        ("127.0.0.1", "leads to 127.0.0.1, not"),
    ],
)
def test_before_the_first_apply_dns_is_looked_at(domain: str, words: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # No name server is asked: an address is itself, and a name has no record.
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda host, port, *_: resolve(host, port, flags=socket.AI_NUMERICHOST))
    (problem,) = asyncio.run(challenge_problems(site(domain, "203.0.113.20"), VAULT, serving=False))
    assert words in problem
