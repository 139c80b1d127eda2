"""Starts and retires an app's workers on one server. `workers/NAME` in the app's folder links to a worker's release."""

from __future__ import annotations

from collections.abc import Sequence

from colonnade.onhost import release_state
from colonnade.onhost.release import discard, link, point
from colonnade.onhost.release_state import Units, one_at_a_time, pointed, root_of
from colonnade.onhost.shared import Failed, run, write_atomically
from colonnade.onhost.worker_ports import unreachable_workers


@one_at_a_time()
def start_release(app: str, release: str, names: Sequence[str], processes: Sequence[str], fresh: bool) -> None:
    """Makes a release current, and starts its processes and these workers beside the workers that serve.

    Processes stop first, or they would import other code. Without `fresh`, workers that run already stay.
    """
    prepare(app, names, release, fresh)
    run(["systemctl", "stop", *processes])
    point(app, {"current": release})
    if release:
        start([*release_state.units(app, names), *processes])


@one_at_a_time()
def start_workers(app: str, release: str, names: Sequence[str]) -> None:
    """Starts these workers with a release, and changes nothing else yet."""
    prepare(app, names, release, fresh=True)
    start(release_state.units(app, names))


@one_at_a_time()
def retire_workers(app: str, names: Sequence[str], end: Sequence[str], kill: bool) -> None:
    """Ends workers that get no new requests any more. The command `end` lets them finish what they have begun."""
    for name in names:
        write_atomically(f"{root_of(app)}/workers/{name}.retired", b"", 0o644)
    if kill:
        # A worker that hangs would use all its time to stop.
        remove(app, names)
        # As in end-workers: systemd notes that their condition fails.
        run(["systemctl", "start", *release_state.units(app, names)])
        return
    unit = ending_unit(app, names)
    run(["systemctl", "stop", unit])
    done = run(["systemd-run", "--quiet", "--collect", f"--unit={unit}", *end])
    if done.returncode:
        raise Failed("the old workers could not be ended", done.stdout)


@one_at_a_time()
def read_states(app: str, units: Sequence[str]) -> Units:
    return release_state.workers(units)


@one_at_a_time()
def read_logs(app: str, units: Sequence[str], since: float) -> str:
    """Names the workers that cannot be reached, and returns the last lines that the units themselves wrote."""
    matches = [word for unit in units for word in ("+", f"_SYSTEMD_UNIT={unit}")][1:]
    printed = run(["journalctl", "-q", "-o", "cat", "--no-pager", "-n", "20", f"--since=@{since:.0f}", *matches]).stdout
    return "".join(f"{line}\n" for line in unreachable_workers(units)) + printed


def prepare(app: str, names: Sequence[str], release: str, fresh: bool) -> None:
    root = root_of(app)
    run(["systemctl", "stop", ending_unit(app, names)])
    # Retired workers may have ended since the survey.
    if fresh or not all(pointed(root, f"workers/{name}") for name in names):
        remove(app, names)
        for name in names if release else ():
            link(f"{root}/workers/{name}", f"../releases/{release}")
    for name in names:
        discard(f"{root}/workers/{name}.retired")


def start(units: Sequence[str]) -> None:
    run(["systemctl", "reset-failed", *units])
    done = run(["systemctl", "start", *units])
    if done.returncode:
        raise Failed("the workers could not be started", done.stdout)


def ending_unit(app: str, names: Sequence[str]) -> str:
    return f"colonnade-end-{app}-{names[0]}.service"


def remove(app: str, names: Sequence[str]) -> None:
    """Kills these workers, and removes their links."""
    states = release_state.workers(release_state.units(app, names))
    if running := [unit for unit, (state, *_) in states.items() if state not in ("inactive", "failed", "")]:
        # The stop comes first, so that nothing starts them again.
        run(["systemctl", "stop", "--no-block", *running])
        run(["systemctl", "kill", "--signal=SIGKILL", *running])
        run(["systemctl", "stop", *running])
    for name in names:
        discard(f"{root_of(app)}/workers/{name}")
        discard(f"{root_of(app)}/workers/{name}.retired")
