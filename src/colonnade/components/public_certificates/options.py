"""`[certificates]`: The source of the HTTPS certificates that visitors get."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Callable
from difflib import get_close_matches
from typing import Annotated
from urllib.parse import urlsplit

from pydantic import AfterValidator, ConfigDict, Field

from colonnade.components.public_certificates.dns_providers import provider_names
from colonnade.components.shared.spec_table import Table
from colonnade.model.option_values import SecretName, wrong_value

OWN = "own"
PFX = "data:application/x-pkcs12;base64,"
"""Begins the content of a PFX file, which is binary."""
# The directories that the CAs publish, read in December 2026.
DIRECTORIES = {
    "letsencrypt": "https://acme-v02.api.letsencrypt.org/directory",
    "letsencrypt-staging": "https://acme-staging-v02.api.letsencrypt.org/directory",
    "google": "https://dv.acme-v02.api.pki.goog/directory",
    "zerossl": "https://acme.zerossl.com/v2/DV90",
}


def _check_authority(text: str) -> str:
    parts = urlsplit(text)
    if text != OWN and text not in DIRECTORIES and not (parts.scheme == "https" and parts.hostname):
        problem = f'expected a CA, got "{text}"'
        hint = f"one of {', '.join((OWN, *DIRECTORIES))}, or the https:// URL of an ACME directory"
        raise wrong_value(problem, hint)
    return text


class EabTable(Table):
    """External account binding, for CAs that know their customers."""

    id: str = Field(examples=["kid-1"], description="The key identifier that the CA has given you.")
    key: SecretName = Field(examples=["EAB_KEY"], description="The name of the secret that holds the HMAC key.")


def _pem_or_pfx(content: bytes) -> str:
    """Returns a certificate file as text: PEM as it is, PFX in base64. A PFX file begins with an ASN.1 sequence."""
    return f"{PFX}{b64encode(content).decode()}" if content[:1] == b"\x30" else content.decode()


def _check_dns_provider(text: str) -> str:
    names = provider_names()
    if text not in names:
        near = get_close_matches(text, names, 1)
        raise wrong_value(f'expected a DNS provider, got "{text}"', near[0] if near else f"one of {', '.join(names)}")
    return text


class DnsTable(Table):
    """The provider of the site's DNS zone, where a CA looks for the answer that a wildcard needs."""

    provider: Annotated[str, AfterValidator(_check_dns_provider)] = Field(
        examples=["hetzner"], description="The name of the DNS provider, as dns-lexicon spells it."
    )
    secrets: dict[str, SecretName] = Field(
        default={},
        examples=[{"auth_token": "DNS_TOKEN"}],
        description="The provider's secret options. Each option maps to the name of the secret that holds the value.",
    )
    options: dict[str, str] = Field(
        default={}, examples=[{"zone_id": "023e105f"}], description="The provider's options that are not secret."
    )
    ttl: int | None = Field(
        default=None,
        ge=1,
        le=86400,
        examples=[600],
        description="The TTL of the record that answers the CA's challenge, in seconds. The default is 60, or the "
        "provider's minimum.",
    )


class BoughtTable(Table):
    """A certificate that was bought, or that another program renews."""

    chain: str = Field(
        examples=["wildcard.pem"],
        description="The PEM file with the certificate and its intermediates, or a PFX file.",
    )
    key: SecretName = Field(
        examples=["WILDCARD_KEY"],
        description="The name of the secret that holds the private key as PEM, or the password of the PFX file.",
    )


class CertificateOptions(Table):
    model_config = ConfigDict(populate_by_name=True)

    authority: Annotated[str, AfterValidator(_check_authority)] = Field(
        default=OWN,
        alias="from",
        examples=["letsencrypt"],
        description=f"The CA that signs the certificates: {', '.join((OWN, *DIRECTORIES))}, "
        "or the URL of an ACME directory. Browsers do not trust the site's own CA. Without the key, `apply` offers "
        "Let's Encrypt for public names, and writes your answer here.",
    )
    email: str | None = Field(
        default=None, examples=["ops@example.com"], description="The contact address that the CA gets."
    )
    profile: str | None = Field(
        default=None,
        examples=["shortlived"],
        description="The name of the certificate profile that the site requests from the CA.",
    )
    ca: str | None = Field(
        default=None, examples=["corp-root.pem"], description="The file with the certificate of your company's own CA."
    )
    eab: EabTable | None = Field(
        default=None, description="The external account binding, for a CA that requires an account."
    )
    dns: DnsTable | None = Field(
        default=None, description="The provider of your DNS zone. Only wildcard certificates need the table."
    )
    files: dict[str, BoughtTable] = Field(
        default={},
        description="The certificates that you get elsewhere, by host name. A name can be a wildcard, such as "
        "`*.example.com`.",
    )

    @property
    def directory(self) -> str | None:
        """Returns the URL of the CA's ACME directory, or None for the site's own CA."""
        return None if self.authority == OWN else DIRECTORIES.get(self.authority, self.authority)

    @property
    def port(self) -> int:
        """Returns the port of the CA's ACME directory."""
        return urlsplit(self.directory or "").port or 443

    @property
    def secrets(self) -> tuple[tuple[tuple[str, ...], str], ...]:
        """Returns the name of each secret, with the path of its key below [certificates]."""
        binding = [(("eab", "key"), self.eab.key)] if self.eab else []
        dns = [(("dns", "secrets", option), name) for option, name in self.dns.secrets.items()] if self.dns else []
        return (*binding, *dns, *((("files", name, "key"), table.key) for name, table in self.files.items()))

    def with_files(self, read: Callable[[tuple[str, ...], str, Callable[[bytes], str]], str]) -> CertificateOptions:
        """Returns a copy with the content of files in place of their names.

        `read` gets the keys, the name, and how to decode it.
        """
        files = {
            name: table.model_copy(update={"chain": read(("files", name, "chain"), table.chain, _pem_or_pfx)})
            for name, table in self.files.items()
        }
        return self.model_copy(update={"ca": read(("ca",), self.ca, bytes.decode) if self.ca else None, "files": files})
