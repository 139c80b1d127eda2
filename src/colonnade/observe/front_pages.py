"""Requests the front pages of apps, so that `status` does not call a site down whose pages answer."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterable, Mapping
from http import HTTPStatus

from colonnade.model.app import App
from colonnade.model.probe import Status
from colonnade.model.site import Site
from colonnade.observe.external_check import check_address
from colonnade.observe.routes import routed_addresses
from colonnade.observe.visitors.status_verdict import front_page

NEEDS_LOGIN = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)


async def answering_apps(site: Site, apps: Iterable[App], ca_cert: str, headers: Mapping[str, str]) -> set[App]:
    """Returns the apps whose front page answers at some address. colonnade's requests pass the page cache."""
    answering = set()

    async def request(app: App, address: str) -> None:
        """Adds the app to `answering` if its front page is healthy or asks for a login at the address."""
        context = ssl.create_default_context(cadata=ca_cert)
        reading = await check_address(address, site.host_of(app), front_page(app), context, headers)
        if reading.status is Status.OK or reading.facts.status in NEEDS_LOGIN:
            answering.add(app)

    await asyncio.gather(*(request(app, address) for app in apps for address in routed_addresses(site)))
    return answering
