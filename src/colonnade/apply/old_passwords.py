"""Which units on app servers were started with passwords that are about to end."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from colonnade.model.site import Role, Site
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet


async def units_with_passwords(fleet: Fleet, site: Site, passwords: Collection[str]) -> dict[str, list[str]]:
    """Units by server; servers without any are left out. Raises the error of a server that does not answer."""

    async def find_units(remote: Remote) -> Any:
        return await ask(remote, "processes_with_passwords", passwords=list(passwords))

    names = fleet.reached(site.with_role(Role.APP))
    units_on = await fleet.run_or_raise(find_units, names if passwords else [])
    return {name: units for name, units in units_on.items() if units}
