"""Adds or removes a TXT record at the site's DNS provider: `dns-record add|remove NAME VALUE`.

A CA asks for such a record before it signs a wildcard. `add` returns once every name server of the zone has it.
"""

from __future__ import annotations

import os
import sys
from itertools import dropwhile
from typing import TYPE_CHECKING
from urllib.parse import quote

import dns.exception
import dns.resolver

from colonnade.onhost.lib.own_files import launcher, read_settings
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.programs.public_certificates.settings import (
    DnsSettings,
)

if TYPE_CHECKING:
    from lexicon.client import Client

# Seconds. Some providers take minutes until all of their name servers have a new record.
PATIENCE = 900


def main() -> int:
    sys.path.append(os.path.dirname(launcher()))  # where the library is
    command, name, value = sys.argv[1:]
    settings: DnsSettings = read_settings(f"{os.environ['CREDENTIALS_DIRECTORY']}/dns")
    try:
        with client(settings, name) as records:
            if command == "remove":
                records.delete_record(None, "TXT", name, value)
                return 0
            records.create_record("TXT", name, value)
        wait_for_record(name, value)
    # The library raises whatever a provider's API makes of a wrong token.
    except Exception as error:
        print(reason(error, settings), file=sys.stderr)
        return 1
    return 0


def client(settings: DnsSettings, name: str) -> Client:
    """Returns a client of the provider that has the name's zone. It logs in when it is entered."""
    from lexicon.client import Client
    from lexicon.config import ConfigResolver

    provider, zone = settings["provider"], zone_of(name)
    # `ddns` looks for the zone among its own options.
    options = {"domain": zone, **settings["options"], **settings["secrets"]}
    config = {"provider_name": provider, "domain": zone, "resolve_zone_name": True, provider: options}
    config["ttl"] = settings["ttl"]
    return Client(ConfigResolver().with_dict(config))  # type: ignore[no-untyped-call]


def zone_of(name: str) -> str:
    return dns.resolver.zone_for_name(name).to_text(omit_final_dot=True)


def wait_for_record(name: str, value: str) -> None:
    """Waits until each name server of the zone has the record: the CA may ask any of them."""
    servers = [record.target.to_text() for record in dns.resolver.resolve(zone_of(name), "NS")]
    for _ in poll(PATIENCE, 1):
        servers = list(dropwhile(lambda server: value in texts(name, server), servers))
        if not servers:
            return
    raise TimeoutError(f"the name server {servers[0]} does not have the TXT record of {name}")


def texts(name: str, server: str) -> set[str]:
    """Returns the name's TXT records at this name server, or none if it does not answer."""
    try:
        answer = dns.resolver.resolve_at(server, name, "TXT", lifetime=5)
    except dns.exception.DNSException:
        return set()
    return {b"".join(record.strings).decode() for record in answer}


def reason(error: Exception, settings: DnsSettings) -> str:
    """Returns the error without the secrets: some providers have them in the URL, which errors repeat."""
    text = f"{type(error).__name__}: {error}"
    for secret in settings["secrets"].values():
        text = text.replace(secret, "…").replace(quote(secret, safe=""), "…")
    return text
