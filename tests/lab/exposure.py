"""How much systemd lets the units of a server do, by `systemd-analyze security`: 0 is nothing, 10 everything."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.cli.common.session import open_session
from colonnade.components.patroni.guards import guard_units
from colonnade.model.resources import Unit
from tests.lab.machines import on
from tests.lab.sites import LabSite

LIMIT = 4.0
# A unit that needs more than the limit states how much, and why, in its drop-in: `# Exposure 9.6: REASON`.
MEASURE = r"""
listening=$(ss -Hlntup | grep -o 'pid=[0-9]*' | cut -c 5- | sort -u | xargs ps -o unit=)
timed=$(systemctl show -P Triggers {timers})
for unit in $(echo $listening $timed {watched} | tr ' ' '\n' | sort -u); do
    # It did its work at boot and has no process: nftables.
    [ $(systemctl show -P SubState $unit) != exited ] || continue
    exposure=$(systemd-analyze security --no-pager $unit | sed -n 's/.*exposure level for .*: \([0-9.]*\) .*/\1/p')
    stated=$(systemctl cat $unit | sed -n 's/^# Exposure \([0-9.]*\): ..*/\1/p')
    echo $unit $exposure ${{stated:-{limit}}}
done
"""


def exposures(site: LabSite, server: str) -> dict[str, tuple[float, float]]:
    """Exposure and limit of every unit that listens, is watched, guards the primary or is started by a timer."""
    design = open_session(site.spec, "lab").known_design()
    units = [unit.name for _, unit in design.servers[server].all(Unit)]
    timers = [name for name in units if name.endswith(".timer")]
    watched = [*design.layout.monitored_units[server], *(name for name in units if name in guard_units(design.layout))]
    printed = on(site, server, MEASURE.format(timers=" ".join(timers), watched=" ".join(watched), limit=LIMIT))
    return {unit: (float(exposure), float(limit)) for unit, exposure, limit in map(str.split, printed.splitlines())}


def too_high(measured: dict[str, tuple[float, float]]) -> Iterable[str]:
    return (f"{unit}: {exposure}, limit {limit}" for unit, (exposure, limit) in measured.items() if exposure > limit)
