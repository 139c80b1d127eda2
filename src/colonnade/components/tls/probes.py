"""What `status` says of the certificates between the servers: the days until the first one ends."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime

from colonnade.model.layout import Layout
from colonnade.model.probe import NO_FACTS, Output, Probe, ProbeFacts, Result, Status
from colonnade.model.site import Server

# Days before the end of the site's CA, and so of all certificates, from which on it has to be replaced.
RENEW_BELOW = 90


def first_end(text: str) -> datetime | None:
    """When the first certificate on the server ends, from `openssl x509 -enddate` lines."""
    ends = [line.partition("=")[2] for line in text.splitlines() if line.startswith("notAfter=")]
    return min((datetime.strptime(end, "%b %d %H:%M:%S %Y GMT").replace(tzinfo=UTC) for end in ends), default=None)


def read_expiry(output: Output) -> Result:
    """Days until the first certificate on the server ends."""
    if (first := first_end(output.text)) is None:
        return Status.UNKNOWN, "no certificate could be read", NO_FACTS
    days = (first - datetime.now(UTC)).days
    status = Status.DOWN if days < 0 else Status.DEGRADED if days < RENEW_BELOW else Status.OK
    return status, f"certificates expire in {days} days", ProbeFacts(certificate_days=days)


def probes(layout: Layout, server: Server) -> Iterable[Probe]:
    paths = [c.bundle_path if c.bundle else c.certificate_path for c in layout.certificates_on[server.name]]
    if paths:
        command = f"for f in {' '.join(paths)}; do openssl x509 -enddate -noout -in $f; done"
        yield Probe("tls", "certificates", command, read_expiry)
