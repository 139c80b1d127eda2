"""What is known of a certificate that visitors see, in the words of `status` and of the dashboard."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from colonnade.model.probe import Status

METRIC = "colonnade_public_certificate_"
"""Begins the names of its metrics: `start`, `end` and `renewal` with `_timestamp_seconds`, and `info`."""


def describe(name: str, certificate: Mapping[str, Any]) -> tuple[Status, str, dict[str, str]]:
    """`certificate` has `start`, `end` and `renewal` (Unix time), `issuer`, and the `error` of a CA that refused it.

    Without `renewal`, nothing renews it.
    """
    error, issuer = certificate.get("error"), certificate.get("issuer", "")
    end, renewal = (datetime.fromtimestamp(certificate.get(key, 0), UTC) for key in ("end", "renewal"))
    facts = {"certificate_of": name}
    if end < datetime.now(UTC):
        ended = f"it expired on {end:%Y-%m-%d}" if issuer else "no certificate was ordered yet"
        return Status.DOWN, f"browsers warn: {error or ended}", facts
    facts |= {"end": f"{end:%Y-%m-%dT%H:%M:%SZ}", "issuer": issuer}
    text = f"until {end:%Y-%m-%d %H:%M} UTC, signed by {issuer}"
    if error:
        return Status.DEGRADED, f"{text}, not renewed: {error}", facts
    return Status.OK, f"{text}, renewed from {renewal:%Y-%m-%d} on" if certificate.get("renewal") else text, facts
