"""Finds the changes that could lock the operator out: those of the firewall and of sshd. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from colonnade.components.base.api import SSHD as SSHD_FILE
from colonnade.components.nftables.api import RULES
from colonnade.model.plan import Change
from colonnade.model.site import Access
from colonnade.onhost.steps.access_lease import FIREWALL, AccessLease
from colonnade.onhost.steps.units import SSHD

CONFIGURATIONS = {FIREWALL: RULES, SSHD: SSHD_FILE}
# A lease outlasts one slow login by so many seconds.
MARGIN = 30


def access_unit(change: Change) -> str | None:
    """Returns the unit of the firewall or of sshd, if the change writes or loads that unit's configuration."""
    step = change.step
    if step["op"] == "unit" and step["action"] != "stop" and step["name"] in CONFIGURATIONS:
        return step["name"]
    written = [file["path"] for file in step["files"]] if step["op"] == "files" else []
    return next((unit for unit, path in CONFIGURATIONS.items() if path in written), None)


def split_by_lease(changes: Sequence[Change], access: Access) -> Iterator[tuple[Sequence[Change], AccessLease | None]]:
    """Yields one server's changes in order, in parts. A part with a lease reaches from a file to its reload."""
    units = [access_unit(change) for change in changes]
    done = 0
    for unit in dict.fromkeys(filter(None, units)):
        first, end = units.index(unit), len(units) - units[::-1].index(unit)
        if done < first:
            yield changes[done:first], None
        yield changes[first:end], AccessLease(unit=unit, path=CONFIGURATIONS[unit], seconds=access.timeout + MARGIN)
        done = end
    if done < len(changes):
        yield changes[done:], None
