"""Which journals to ask for which lines. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from fnmatch import fnmatch
from typing import NamedTuple

from colonnade.components import discover
from colonnade.errors import Exit, UserError
from colonnade.model.design import Design, ServerDesign
from colonnade.model.resources import Unit
from colonnade.model.site import Role, Server, Site
from colonnade.onhost.lib.journal import journal_words
from colonnade.onhost.lib.unit_names import AppUnit

# A server that no apply has reached yet has no reader.
IF_INSTALLED = '[ ! -x "$0" ] || exec "$0" "$@"'


@dataclass(frozen=True, slots=True)
class Selection:
    """Whose lines are wanted; nothing named means all that the site runs."""

    role: Role | None = None
    app: str | None = None
    units: tuple[str, ...] = ()
    """Names or patterns, as journalctl takes them: `patroni`, `colonnade-web@1`, `ssh*`."""
    servers: tuple[str, ...] = ()


class Reader(NamedTuple):
    """The command that prints one log of a server, and takes the options of journalctl."""

    command: str
    has_messages: bool = False
    """Whether the server can search the log. All others have requests, which only several servers' lines describe."""


def selected_servers(site: Site, design: Callable[[], Design], selection: Selection) -> dict[str, tuple[str, ...]]:
    """Returns the selected units by server, without servers that have none. Raises UserError for unknown names."""
    require_known(site, selection)
    # The design takes a second on a large site, and only a selection without names needs it.
    designed = {} if selection.units or selection.app else design().servers
    units_on = {server.name: _units(server, designed, selection) for server in site.servers}
    return {name: units for name, units in units_on.items() if units and name in (selection.servers or units_on)}


def require_known(site: Site, selection: Selection) -> None:
    """Raises UserError if the selection names a server or an app that the site lacks."""
    for name in selection.servers:
        if name not in site.by_name:
            names = ", ".join(site.by_name)
            raise UserError(name, "there is no such server", f"one of {names}", exit_code=Exit.USAGE)
    if selection.app and selection.app not in {app.name for app in site.apps}:
        names = ", ".join(app.name for app in site.apps)
        raise UserError(selection.app, "there is no such app", f"one of {names}", exit_code=Exit.USAGE)


def _units(server: Server, designed: Mapping[str, ServerDesign], selection: Selection) -> tuple[str, ...]:
    """Returns the names or patterns of the units that the selection means on this server."""
    if selection.role and not server.has(selection.role):
        return ()
    if selection.units:
        return selection.units
    if selection.app:
        return app_patterns(selection.app) if server.has(Role.APP) else ()
    return tuple(_of_role(designed[server.name], selection.role))


def app_patterns(app: str) -> tuple[str, ...]:
    """Returns the patterns of an app's units: a worker is an instance of its template, all else has its own name."""
    return AppUnit(app, instance="*").stem, AppUnit(app, "*").stem


def _of_role(server: ServerDesign, role: Role | None) -> Iterable[str]:
    """Yields the server's running units that belong to the role, or all of them without a role."""
    for component, resources in server.components:
        if role is None or role in discover()[component].roles:
            yield from (unit.name for unit in resources if isinstance(unit, Unit) and unit.running)
    if role in (None, Role.APP):
        # A deploy starts the workers, so they are not among the units above.
        yield AppUnit("*", instance="*").stem
        # What runs only now and then: jobs, migrations, commands by hand.
        yield AppUnit("*", "*").stem


def journal_reader(units: Iterable[str]) -> str:
    """Returns the command line that prints the journal's lines of these units."""
    return shlex.join(journal_words(units))


def file_readers(server: Server, units: Collection[str], text: str = "") -> list[str]:
    """Returns commands like `journal_reader` for the log files of these units, and only for lines with the text."""
    files = (file for component in discover().values() if component.on(server) for file in component.log_files)
    return [
        shlex.join(["sh", "-c", IF_INSTALLED, file.reader, file.path, *([f"--grep={text}"] if text else [])])
        for file in files
        if any(fnmatch(file.unit, unit) or file.unit == f"{unit}.service" for unit in units)
    ]


def options(
    *, lines: int | None, since: float | None, follow: bool, after: str = "", until: float | None = None
) -> list[str]:
    """Returns the options of a reader that select its lines."""
    words = []
    if after:
        words.append(f"--after-cursor={after}")
    elif since is not None:
        words.append(f"--since=@{since:.6f}")
    if until is not None:
        words.append(f"--until=@{until:.6f}")
    if lines is not None and not after:
        words.append(f"--lines={lines}")
    if follow:
        words += ["--follow"] if lines is not None and not after else ["--follow", "--no-tail"]
    return words
