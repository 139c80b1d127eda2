"""Drains with a lease: they end by themselves when the command that drained the server was killed. Pure."""

from __future__ import annotations

import hashlib

from colonnade.model.drain import HOLD_SECONDS, Drain
from colonnade.model.scripts import shell_script
from colonnade.onhost.steps.candidates import LEASES


def lease_unit(drain: Drain) -> str:
    """The timer that undrains the server when the command that drained it did not."""
    # One server can have several drains of one component: a database's reads, and its promotion.
    identity = "/".join((drain.component, drain.server, drain.is_drained))
    return f"colonnade-back-{hashlib.sha256(identity.encode()).hexdigest()[:12]}"


def drain_script(drain: Drain, lease: float | None) -> str:
    """A shell script. With a lease (seconds) the server's own systemd undrains it when the lease ends, or at boot."""
    if lease is None:
        return f"{_end_lease(drain)}\n{drain.drain}"
    return leased_drain_script(drain, f"{lease:.0f}")


def hold_script(drain: Drain) -> str:
    """Drains the workers of a candidate for longer than their own lease can last. A boot begins that time anew."""
    return leased_drain_script(drain, str(HOLD_SECONDS), at_boot="renew")


def leased_drain_script(drain: Drain, seconds: str, at_boot: str = "undrain") -> str:
    lease = {"FOLDER": LEASES, "UNIT": lease_unit(drain), "LEASE": seconds, "AT_BOOT": at_boot}
    arm = shell_script("components/base", "arm-lease", UNDRAIN=drain.undrain, **lease)
    return f"{_end_lease(drain)}\n{arm} && {drain.drain}"


def undrain_script(drain: Drain) -> str:
    return f"{drain.undrain} && {{ {_end_lease(drain)}; }}"


def drained_by_operator(drain: Drain) -> str:
    """Succeeds if the operator has drained it. A deploy or an apply must not undrain it."""
    return f"{{ {drain.is_drained}; }} && ! test -e {_lease_file(drain)}"


def _lease_file(drain: Drain) -> str:
    return f"{LEASES}/{lease_unit(drain)}"


def _end_lease(drain: Drain) -> str:
    """Also stops the service: the timer may just have started it, and it would undo the next drain."""
    unit = lease_unit(drain)
    return f"rm -f {_lease_file(drain)}; systemctl --quiet stop {unit}.timer {unit}.service 2>/dev/null || true"
