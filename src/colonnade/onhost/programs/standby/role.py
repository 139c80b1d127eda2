"""Switches this server between serving and standing by.

role mark: from now on the database, the uploads and the apps do not start here, and visitors go to the partner.
role stop: ends them too. `role fence` does both, without waiting.
role unmark: lets them start again. `role start` starts them.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Sequence
from glob import glob
from typing import Literal, TypedDict

from colonnade.onhost.lib.files import flush, remove, write_atomically
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.standby_paths import CONDITION, DISPENSABLE, FOLLOWS, FROZEN, STANDS_BY, STATE, UNITS

# No apply knows this file, so no apply can start the database either.
HOLD = f"{UNITS}/patroni.service.d/90-stands-by.conf"
Verb = Literal["mark", "stop", "fence", "unmark", "start"]


class Settings(TypedDict):
    pass_visitors_on: str
    """A shell script. Empty on a server without a load balancer."""


def main(verb: str = "") -> None:
    verbs = {"mark": mark, "stop": stop, "fence": fence, "unmark": unmark, "start": start}
    if verb not in verbs:
        sys.exit(f"expected one of: {', '.join(verbs)}")
    try:
        verbs[verb]()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(str(error))


def mark() -> None:
    """Marks the server as standing by: holds Patroni, writes the mark, and passes visitors on."""
    for part in MARK:
        part()


def fence() -> None:
    """Marks the server as standing by, and stops its serving units. It goes on even if a mark cannot be written."""
    for part in MARK:
        try:
            part()
        except Exception as error:
            # The database stops even if the disk is full.
            print(error, file=sys.stderr)
    _systemctl(["stop", "--no-block"], resting_units())


def stop() -> None:
    """Stops the units that rest on a standby, and has systemd record that their conditions keep them stopped."""
    _systemctl(["stop"], resting_units())
    # None of them starts, and `plan` learns from their conditions that they rest.
    start()


def unmark() -> None:
    """Removes the marks of a site that stands by."""
    remove(DISPENSABLE, FOLLOWS)
    if os.path.exists(STATE):
        flush(STATE)
    remove(STANDS_BY, HOLD, FROZEN)
    flush(os.path.dirname(STANDS_BY))


def start() -> None:
    """Starts the enabled units that depend on the site's role, without waiting for them."""
    wanted = f"{UNITS}/multi-user.target.wants"
    _systemctl(["start", "--no-block"], [name for unit in resting_units() for name in glob(unit, root_dir=wanted)])


def resting_units() -> list[str]:
    """Returns a pattern for each unit that rests on a standby. Unlike a name, a pattern may match no unit."""
    units = (os.path.dirname(path).removesuffix(".d") for path in glob(f"*.d/{CONDITION}", root_dir=UNITS))
    return [f"{unit[:-1]}[{unit[-1]}]".replace("@.", "@*.") for unit in sorted(units)]


def _hold_patroni() -> None:
    os.makedirs(os.path.dirname(HOLD), exist_ok=True)
    write_atomically(HOLD, f"[Unit]\nConditionPathExists=!{STANDS_BY}\n")


def _create_mark() -> None:
    open(STANDS_BY, "w").close()
    flush(STANDS_BY)
    flush(os.path.dirname(STANDS_BY))


def _pass_visitors_on() -> None:
    """Runs the `pass_visitors_on` script of the settings, and raises if it fails."""
    settings: Settings = read_settings()
    if status := subprocess.run(["sh", "-c", settings["pass_visitors_on"]]).returncode:
        raise subprocess.CalledProcessError(status, "passing visitors on")


MARK = (_hold_patroni, _create_mark, _pass_visitors_on)


def _systemctl(words: Sequence[str], units: Sequence[str]) -> None:
    """Runs systemctl for the units, if there are any."""
    if units:
        subprocess.run(["systemctl", *words, *units], stdin=subprocess.DEVNULL, check=True)
