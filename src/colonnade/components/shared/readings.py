"""Readings that both a probe and the dashboard make. The dashboard on a monitor has no component's code."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from colonnade.model.probe import ProbeFacts, Result, Status
from colonnade.onhost.lib.sizes import format_size

CERTIFICATE_METRIC = "colonnade_public_certificate_"
"""Of certificates that visitors see. Then `start`, `end` or `renewal` with `_timestamp_seconds`, or `info`."""


def describe_certificate(name: str, certificate: Mapping[str, Any]) -> Result:
    """Returns the status, text and facts of a certificate.

    `certificate` has `start`, `end` and `renewal` (Unix time), `issuer`, and the `error` of a CA that refused it.

    Without `renewal`, nothing renews it.
    """
    error, issuer = certificate.get("error"), certificate.get("issuer", "")
    end, renewal = (datetime.fromtimestamp(certificate.get(key, 0), UTC) for key in ("end", "renewal"))
    if end < datetime.now(UTC):
        ended = f"it expired on {end:%Y-%m-%d}" if issuer else "no certificate was ordered yet"
        return Status.DOWN, f"browsers warn: {error or ended}", ProbeFacts(certificate_of=name)
    facts = ProbeFacts(certificate_of=name, details={"end": f"{end:%Y-%m-%dT%H:%M:%SZ}", "issuer": issuer})
    text = f"until {end:%Y-%m-%d %H:%M} UTC, signed by {issuer}"
    if error:
        return Status.DEGRADED, f"{text}, not renewed: {error}", facts
    return Status.OK, f"{text}, renewed from {renewal:%Y-%m-%d} on" if certificate.get("renewal") else text, facts


def describe_use(app: str, used: float, size: float) -> tuple[str, ProbeFacts]:
    """Returns the text and facts of the uploads' used space, for `status` and the dashboard. Both numbers are bytes."""
    facts = ProbeFacts(uploads_of=app, details={"used": f"{used:.0f}"})
    return f"{format_size(used)} of {format_size(size)} used", facts
