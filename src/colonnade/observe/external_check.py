"""What a user sees: one HTTPS request to each address, from the operator's computer."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Mapping
from dataclasses import replace
from time import perf_counter

from colonnade.model.app import App
from colonnade.model.probe import ProbeFacts, Reading, Status
from colonnade.model.site import Site
from colonnade.observe.https import NO_HEADERS, get
from colonnade.observe.routes import unrouted_addresses
from colonnade.observe.staging_roots import SOURCE, staging_roots, uses_staging

# A page that takes longer is as good as none.
TIMEOUT = 5.0
NO_ROUTE = "not checked: this computer has no route to it"
UNKNOWN_CA = "its certificate is from an unknown CA"
CERTIFICATE_PROBLEMS = {
    9: "its certificate is not valid yet: is the clock of this computer right?",
    10: "its certificate has expired",
    **dict.fromkeys((18, 19, 20, 21), UNKNOWN_CA),
    62: "its certificate is not valid for {name}",
}
"""By OpenSSL's X509_V_ERR codes."""


async def check_from_outside(site: Site, ca_cert: str, headers: Mapping[str, str] = NO_HEADERS) -> tuple[Reading, ...]:
    """Requests the app's health page at each address of the site, and returns a reading for each."""
    app = min(site.apps, key=lambda app: app.private, default=None)
    path, host = (app.health, site.host_of(app)) if app else ("/", site.domain)
    context = ssl.create_default_context(cadata=ca_cert)
    unrouted = unrouted_addresses(site)
    checks = [check_address(a, host, path, context, headers) for a in site.addresses if a not in unrouted]
    readings = [_with_cause(site, judged_for(app, reading)) for reading in await asyncio.gather(*checks)]
    return (*readings, *(Reading("outside", a, Status.UNKNOWN, NO_ROUTE) for a in unrouted))


def judged_for(app: App | None, reading: Reading) -> Reading:
    """Returns the reading of the app's `health`, as ok if the app is meant to answer with that status."""
    return replace(reading, status=Status.OK) if app and app.is_healthy(reading.facts.status or 0) else reading


def _with_cause(site: Site, reading: Reading) -> Reading:
    """Adds the cause to a reading of an unknown CA, if this computer could not fetch the staging roots."""
    if reading.text == UNKNOWN_CA and uses_staging(site) and not staging_roots():
        return replace(reading, text=f"{UNKNOWN_CA}: this computer cannot fetch the roots from {SOURCE}")
    return reading


async def check_address(
    address: str, domain: str, path: str, context: ssl.SSLContext, headers: Mapping[str, str], within: float = TIMEOUT
) -> Reading:
    """Request one page at one address. The reading is ok for a status of 2xx or 3xx."""
    started = perf_counter()
    try:
        status = (await get(address, domain, path, context, within, headers=headers)).status
    except TimeoutError:
        return Reading("outside", address, Status.DOWN, f"no answer in {within:.0f} s")
    except ssl.SSLCertVerificationError as error:
        problem = CERTIFICATE_PROBLEMS.get(error.verify_code, f"its certificate is not valid: {error.verify_message}")
        return Reading("outside", address, Status.DOWN, problem.format(name=domain))
    except OSError as error:
        return Reading("outside", address, Status.DOWN, str(error))
    milliseconds = f"{(perf_counter() - started) * 1000:.0f}"
    state = Status.OK if 200 <= status < 400 else Status.DOWN
    return Reading("outside", address, state, f"{status} in {milliseconds} ms", ProbeFacts(status=status))
