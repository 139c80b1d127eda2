"""Finds the data that removed apps have left behind."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.apply.read import read
from colonnade.apply.stored_data.inventory import Inventory, delete_command
from colonnade.apply.stored_data.read import read_inventory
from colonnade.errors import UserError
from colonnade.model.finding import Finding
from colonnade.model.site import Site
from colonnade.observe.doctor.findings import unchecked
from colonnade.remote.fleet import Fleet


async def find_unused_data(site: Site, fleet: Fleet) -> list[Finding]:
    """Return one finding for each such app. The diagnostics report servers that do not answer."""
    try:
        actual, _ = await read(fleet)
        return list(unused_data_findings(site, await read_inventory(site, fleet, actual)))
    except UserError as error:
        return [unchecked(site.name, "data of removed apps", f"{error.where}: {error.problem}")]


def unused_data_findings(site: Site, inventory: Inventory) -> Iterator[Finding]:
    apps = {app.name for app in site.apps}
    for name, data in inventory.unused(site).items():
        # What the servers still use is not left behind: this spec is older or newer than the last apply.
        if name not in (inventory.applied_uploads if name in apps else inventory.applied_apps):
            problem = f"no app uses this data of {name}: {'; '.join(map(str, data))}"
            yield Finding("warning", site.name, problem, f"if you do not need it: {delete_command(site, name)}")
    for app in site.apps:
        disk = inventory.left_disks(site).get(app.name)
        if disk and inventory.mounting_servers(app.name).isdisjoint(disk.servers):
            hint = f"if you do not need it: colonnade delete-data {app.spec_name} --disk"
            yield Finding("warning", site.name, f"no app uses this data of {app.name}: {disk}", hint)
