"""Runs the two databases of a conversion to a newer PostgreSQL: docs/design/standby.md.

`convert start TIMELINE POSITION NAME=VALUE…` starts a copy of the follower that has the WAL up to this position, and an
empty database of the site's own version with these parameters. The operator's command fills that database.
The last line has the seconds of the copy's replay.
`convert finish` keeps the filled database for `follow promote`. `convert size` prints the bytes that all of it takes,
and `convert stop` removes it.
"""

from __future__ import annotations

import os
import sys
import time

from colonnade.onhost.lib.commands import call, output
from colonnade.onhost.lib.copy_size import room_for_conversion
from colonnade.onhost.lib.files import rename, text_or_empty, write_atomically
from colonnade.onhost.lib.standby_paths import CONVERSION_DUMPS, CONVERTED, FOLLOWER
from colonnade.onhost.lib.users import AS_POSTGRES
from colonnade.onhost.lib.wal import format_position, parse_position
from colonnade.onhost.programs.pgbackrest.alone import OwnData
from colonnade.onhost.programs.pgbackrest.commands import log
from colonnade.onhost.programs.pgbackrest.replay import LIMITS, begin_program
from colonnade.onhost.programs.pgbackrest.sandbox import Copy

# As Patroni creates a site's first database. It writes its own pg_hba.conf.
INITDB = ("--encoding=UTF8", "--locale=C.UTF-8", "--data-checksums", "--auth=reject", "--no-sync")
IN_UTC = ("--set=timezone=Etc/UTC", "--set=log_timezone=Etc/UTC")
# Nothing but the conversion changes a row.
AT_REST = {"autovacuum": "off", "timescaledb.max_background_workers": 0, "full_page_writes": "off"}


def main(*words: str) -> None:
    settings = begin_program()
    old, new = Copy(settings, "beside"), Copy(settings, "rehearsal")
    match words:
        case ["start", timeline, position, *parameters]:
            new.lock()
            with old.removed_after_failure(), new.removed_after_failure():
                remove(old, new)
                # In case the operator's command does not get to its end.
                new.remove_after(days=2)
                replay = start_old(old, int(timeline), int(position))
                start_new(new, old.limits, dict(parameter.split("=", 1) for parameter in parameters))
            log(f"{replay:.1f}")
        case ["finish"]:
            new.lock()
            finish(old, new)
        case ["size"]:
            log(output("du", "-scB1", old.folder, new.folder, CONVERSION_DUMPS, check=False).split()[-2])
        case ["stop"]:
            remove(old, new)
        case _:
            sys.exit("usage: convert start TIMELINE POSITION NAME=VALUE…|finish|size|stop")


def remove(old: Copy, new: Copy) -> None:
    if os.path.exists(CONVERTED):
        # A part of it must never count as a conversion.
        new.remove()
        rename(CONVERTED, new.folder)
    old.remove()
    new.remove()
    call("rm", "-rf", CONVERSION_DUMPS)


def start_old(copy: Copy, timeline: int, position: int) -> float:
    """Promotes a copy of the follower's files, and returns the seconds of its replay.

    The export changes the copy's catalog, and the follower may still be needed.
    """
    copy.require_room(room_for_conversion)
    log("progress: copies the follower's data")
    call("systemctl", "stop", FOLLOWER)
    try:
        call("cp", "--archive", "--reflink=auto", copy.settings["data"], copy.folder)
    finally:
        call("systemctl", "start", FOLLOWER)
    os.rename(f"{copy.folder}/standby.signal", f"{copy.folder}/recovery.signal")
    parameters = {**AT_REST, "shared_preload_libraries": copy.settings["preload"]}
    copy.limits = {limit: copy.demanded(limit) for limit in LIMITS}
    began = time.monotonic()
    # The follower keeps the WAL that it has replayed since its last restart point.
    copy.run_until_promoted(**parameters, restore_command="false", recovery_target_timeline=timeline)
    replay = time.monotonic() - began
    if (reached := parse_position(copy.ask("SELECT pg_last_wal_replay_lsn()"))) < position:
        sys.exit(f"the copy ends at {format_position(reached)}, and the follower had {format_position(position)}")
    copy.make_room_for_dump(**parameters)
    return replay


def start_new(new: Copy, limits: dict[str, int], parameters: dict[str, str]) -> None:
    """Starts an empty database. The apps log in as on the site, and the user postgres may load as any role."""
    log("progress: creates the new database")
    os.environ["PGPORT"] = str(port := new.settings["rehearsal_port"])
    call("install", "-d", "-o", "postgres", "-g", "postgres", "-m", "700", new.folder, new.spool, CONVERSION_DUMPS)
    output(*AS_POSTGRES, f"{new.bin}/initdb", *INITDB, *IN_UTC, new.folder, cwd="/")
    logins = {}
    for kind, first in (("hba", "local all all peer map=load"), ("ident", "load postgres all")):
        logins[f"{kind}_file"] = path = f"{new.spool}/pg_{kind}.conf"
        write_atomically(path, f"{first}\n{text_or_empty(new.settings['data'] + f'/pg_{kind}.conf')}")
    new.limits = limits
    new.run_until_promoted(config_file=f"{new.folder}/postgresql.conf", port=port, **logins, **AT_REST, **parameters)


def finish(old: Copy, new: Copy) -> None:
    """Shuts the new database down, and gives it its last name once it is on the disk."""
    old.remove()
    call("rm", "-rf", CONVERSION_DUMPS)
    data = OwnData(new.settings | {"data": new.folder})
    # Without fsync, a database that has crashed may lack anything.
    call("systemctl", "is-active", "--quiet", new.unit)
    call("systemctl", "stop", new.unit)
    # The next start lowers the limits that the database demands of a replica.
    if data.state() != "shut down" or not data.run_postgres():
        sys.exit("the new database has not shut down cleanly")
    output(*AS_POSTGRES, f"{new.bin}/initdb", "--sync-only", new.folder, cwd="/")
    rename(new.folder, CONVERTED)
    new.remove()
