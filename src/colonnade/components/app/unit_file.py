"""The template of a unit that runs a release.

A server writes a generation's units from it, with the generation's release in place of `current`.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from colonnade.components.app.sandbox import APPLIED, HOME, PATH, apart, environment_path, overrides_path, root
from colonnade.components.app.writable import copying_start
from colonnade.components.shared.postgres.clients import Client
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.app_disks import disk_unit, lock_unit
from colonnade.onhost.lib.slices import APPS, slice_of

TRANSLATE_PORT = "/etc/colonnade/apps/translate-port"
SERVICES = "/etc/systemd/system/colonnade-services-of-app@.target"
STOP_PROGRAM = f"{APPLIED}/stop-program"
TEMPLATE = "/etc/systemd/system/colonnade-app@.service"


@dataclass(frozen=True, slots=True)
class Program:
    """What differs between a worker, a process and a job."""

    description: str
    start: str
    """ExecStart."""
    own: str = ""
    """Variables of its own, none of them secret."""
    numbered: bool = False
    """Its instance has an environment file."""
    schedule: str = ""
    """Of a job: the file that says since when its schedule is live."""
    limit: int | None = None
    """Seconds for a program that ends by itself; None for one that does not."""
    drain: int | None = None
    """Seconds that it has to stop, where they are not the app's."""
    stop_signal: str = "SIGTERM"
    process: str = ""
    """Of a process: its name."""


def templates_of(app: App) -> str:
    return f"{APPLIED}/{app.name}.units"


def services_of(app: App) -> str:
    """Returns the name of the systemd target for the daemons that the app uses. The app's units start after it."""
    return SERVICES.removeprefix("/etc/systemd/system/").replace("@", f"@{app.name}")


def stop_properties(drain: int, stop_signal: str = "SIGTERM") -> tuple[str, ...]:
    """Returns the settings that give a unit's program `drain` seconds to finish, and kill what is left then."""
    stop = STOP_PROGRAM if stop_signal == "SIGTERM" else f"{STOP_PROGRAM} {stop_signal}"
    return (f"ExecStop=-{stop}", "KillMode=mixed", f"TimeoutStopSec={drain}", "TimeoutStopFailureMode=kill")


def _slice(app: App, program: Program) -> str:
    """Returns the program's slice. All workers together get as much of the processor as one process or one job."""
    return slice_of(app.name, program.process) if program.numbered or program.process else APPS


def unit_file(app: App, program: Program) -> str:
    """Returns the text of the systemd unit that runs a worker, a process or a job of the app."""
    release = f"{root(app)}/current"
    return render(
        "app",
        TEMPLATE,
        app=app,
        program=replace(program, start=copying_start(app, program.start)),
        release=release,
        home=HOME,
        shared=environment_path(app),
        session=overrides_path(app, Client.SESSIONS),
        programs=PATH,
        translate_port=TRANSLATE_PORT,
        apart=apart(app, release, is_worker=program.numbered, in_slice=_slice(app, program)),
        services=services_of(app),
        stop=stop_properties(program.drain or app.drain, program.stop_signal),
        disk=lock_unit(app, "%i") if program.numbered else disk_unit(app.name),
    )
