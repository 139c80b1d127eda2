"""What `colonnade doctor` asks the exporters: free space on disks, and when the server was last patched."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from colonnade.components.exporters.patched import METRIC, OVERDUE_DAYS, PATCHED
from colonnade.components.shared.disks import FULL, list_disks
from colonnade.model import app_disks
from colonnade.model.diagnostic import DAY, Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.site import Server
from colonnade.onhost.lib.sizes import format_size

# Without the range, one failed scrape would hide a server until the next good one.
FREE = "min by (server, mountpoint) (last_over_time(node_filesystem_avail_bytes[5m]))"
# Days. From one on there is a trend, and it is good for four times as long as it was measured: a new site fills its
# disks with logs, metrics and backups until the first of them are deleted.
SHORTEST, REACH = 1, 4
# Of a disk that fills steadily. Logs and backups that come and go give less.
STEADY = -0.8


def read_patched(answer: Answer) -> Iterable[Problem]:
    """Yields a problem if the last successful patch is overdue."""
    days = (answer.now - float(answer.text.split()[-1])) / DAY
    if days > OVERDUE_DAYS:
        yield Problem(f"no `colonnade patch` has succeeded for {days:.0f} days", "colonnade patch")


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yields the checks of free disk space, its trend, and the time of the last patch."""
    yield Diagnostic("exporters", "free space", read_full_disks, f"{list_disks('avail,size')} | tail -n +2")
    yield Diagnostic("exporters", "disks", read_disks, promql=FREE)
    yield Diagnostic("exporters", "last patch", read_patched, f"grep ^{METRIC} {PATCHED}")


def read_full_disks(answer: Answer) -> Iterable[Problem]:
    """Yield a problem for each disk that is full now, whatever its trend. Reads `FREE SIZE PATH`, in KiB."""
    for free, size, path in (line.split(maxsplit=2) for line in answer.text.splitlines() if not line.startswith("df:")):
        if int(free) < FULL * int(size):
            is_of_app = path.startswith(f"{app_disks.DISKS}/")
            hint = "raise the size of the app's disk, and apply" if is_of_app else "a larger disk, or delete old data"
            yield Problem(f"the disk {path} is full: {format_size(max(0, int(free)) << 10)} are free", hint, 0)


def read_disks(answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each disk that will fill up at its present pace, with the days that are left."""
    for disk in answer.history:
        change = steady_fall(disk.points)
        if change is None:
            continue
        at, free = disk.points[-1]
        days = free / -change - (answer.now - at) / DAY
        if days < REACH * (at - disk.points[0][0]) / DAY:
            text = f"the disk {disk.labels['mountpoint']} is full: {format_size(-change)} more each day"
            yield Problem(text, "a larger disk, or delete old data", max(0, days))


def steady_fall(points: Sequence[tuple[float, float]]) -> float | None:
    """Returns the change per day by linear regression.

    Returns None if the number does not fall steadily, or was measured too briefly.
    """
    # Here, not above: every command would wait for it.
    from statistics import StatisticsError, correlation, linear_regression

    if len(points) < 3 or points[-1][0] - points[0][0] < SHORTEST * DAY:
        return None
    days, values = [at / DAY for at, _ in points], [value for _, value in points]
    try:
        return linear_regression(days, values).slope if correlation(days, values) < STEADY else None
    except StatisticsError:
        # It never changed.
        return None
