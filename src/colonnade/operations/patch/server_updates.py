"""What a server needs to be up to date. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.onhost.steps.needs_restart import Outdated
from colonnade.onhost.steps.updates import Updates
from colonnade.operations.patch.restarts import needs_reboot


@dataclass(frozen=True, slots=True)
class Update:
    """One package. `installed` is empty for a new one, such as the next kernel."""

    package: str
    installed: str
    available: str


@dataclass(frozen=True, slots=True)
class ServerUpdates:
    """One server before it is patched."""

    updates: tuple[Update, ...] = ()
    removals: tuple[str, ...] = ()
    """Packages that an upgrade would remove."""
    problem: str = ""
    """Why packages cannot be upgraded, with the long story in `detail`."""
    detail: str = ""
    audit: str = ""
    """What dpkg says about packages that are not fully installed."""
    begun: bool = False
    """An earlier patch of this server began and did not succeed."""
    reboot: str = ""
    """Why it needs a reboot already."""
    units: tuple[str, ...] = ()
    """Units that run files which an earlier upgrade has replaced."""

    @property
    def is_current(self) -> bool:
        return not (self.updates or self.begun or self.reboot or self.units)

    @property
    def reboot_reason(self) -> str:
        """Return why the server has to reboot once its updates are installed; empty if restarts are enough."""
        packages = (update.package for update in self.updates if needs_reboot(update.package))
        return self.reboot or next(packages, "")


def from_answers(updates: Updates, restarts: Outdated) -> ServerUpdates:
    """Combine a server's answers about its updates and about its restarts."""
    return ServerUpdates(
        updates=tuple(Update(*update) for update in updates["updates"]),
        removals=tuple(updates["removals"]),
        problem=updates["problem"],
        detail=updates["detail"],
        audit=updates["audit"],
        begun=updates["begun"],
        reboot=restarts["reboot"],
        units=tuple(restarts["units"]),
    )
