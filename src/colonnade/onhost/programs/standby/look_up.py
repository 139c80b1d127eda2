"""`look-up ttl NAME…` prints each name with the TTL of its record. `look-up reverse ADDRESS…` prints their names."""

from __future__ import annotations

import sys
from contextlib import suppress

import dns.exception
import dns.resolver

SECONDS = 3


def time_to_live(name: str) -> int:
    """Asks a name server of the zone, because a cache says only how much of the TTL is left."""
    cached = dns.resolver.resolve(name, "A", raise_on_no_answer=False, lifetime=SECONDS)
    owner = cached.canonical_name
    with suppress(dns.exception.DNSException):
        zone = dns.resolver.zone_for_name(owner, lifetime=SECONDS)
        server = dns.resolver.resolve(zone, "NS", lifetime=SECONDS)[0].target
        address = dns.resolver.resolve(server, "A", lifetime=SECONDS)[0].address
        kind = "A" if cached.rrset else "AAAA"
        return int(dns.resolver.resolve_at(address, owner, kind, lifetime=SECONDS).chaining_result.minimum_ttl)
    return int(cached.chaining_result.minimum_ttl)


def main(question: str, *subjects: str) -> None:
    for subject in subjects:
        if question == "reverse":
            with suppress(dns.exception.DNSException, ValueError):
                print(dns.resolver.resolve_address(subject, lifetime=SECONDS)[0].target)
            continue
        try:
            print(subject, time_to_live(subject))
        except dns.exception.DNSException as error:
            sys.exit(f"{subject} cannot be looked up: {type(error).__name__}")
