"""What load balancers need to answer a CA by DNS: the provider's API, and the secrets that it asks for."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import PurePosixPath

from colonnade.components.public_certificates.dns_providers import debian_packages, library_sources
from colonnade.components.public_certificates.options import DnsTable
from colonnade.components.shared.programs import json_settings, python_program
from colonnade.model.resources import Directory, File, Package, Resource
from colonnade.model.vault import Vault
from colonnade.onhost.programs.public_certificates.settings import (
    DnsSettings,
)

# Seconds. These refuse a record with less, and lexicon does not raise it for them.
LEAST_TTL = {"arvancloud": 600, "desec": 3600, "inwx": 300, "luadns": 300, "namesilo": 3600, "wedos": 300}


def dns_resources(dns: DnsTable, vault: Vault, root: str, settings: str) -> Iterable[Resource]:
    """Yields the program `ROOT/dns-record` with its library and settings.

    `settings` is the path of the file that only root may read.
    """
    for package in debian_packages(dns.provider):
        yield Package(package)
    files = {f"{root}/{name}": text for name, text in library_sources(dns.provider).items()}
    yield from (Directory(path) for path in sorted({str(PurePosixPath(file).parent) for file in files}))
    yield from (File(path, text) for path, text in files.items())
    yield from python_program(f"{root}/dns-record", "public_certificates.dns_record")
    yield File(settings, json_settings(provider_settings(dns, vault)), mode=0o600, secret=True)


def provider_settings(dns: DnsTable, vault: Vault) -> DnsSettings:
    """Returns the DNS provider's name, options, secrets and TTL for the program that writes records."""
    secrets = {option: vault.value(name) or "" for option, name in dns.secrets.items()}
    ttl = dns.ttl or LEAST_TTL.get(dns.provider, 60)
    return {"provider": dns.provider, "options": dns.options, "secrets": secrets, "ttl": ttl}
