"""`find-primary APP` writes the configuration for this start of the app's Valkey.

A server that returns follows the primary on which the Sentinels agree now.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Iterable

from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.valkey import ask_sentinel, has_begun_failover, parse_instances
from colonnade.onhost.programs.valkey.settings import (
    Settings,
    first_primary,
    load_settings,
    read_config,
    value_of,
    writes_without_replica,
)

CURRENT_MILLISECONDS = 10_000
# Sentinel chooses the replica with the most writes. For that it asks each replica anew, unless it has within a second.
FRESH_OFFSETS_SECONDS = 1.1


def main(app: str) -> None:
    settings = load_settings()
    primary = find_primary(settings, app)
    repair_append_only_file(settings, app)
    config = read_config(app) + read_config(app, "live.conf")
    if primary != settings["address"]:
        config += f"replicaof {primary} {value_of('tls-port', config)}\n"
    if writes_without_replica(settings):
        config += "min-replicas-to-write 0\n"
    path = f"/run/valkey-{app}/valkey.conf"
    write_atomically(path, config, 0o600, durable=False)
    shutil.chown(path, f"valkey-{app}", f"valkey-{app}")


def find_primary(settings: Settings, app: str) -> str:
    """Returns the primary's address. If it is this server, first tries a failover to a replica."""
    if settings["members"] == [settings["address"]]:
        return settings["address"]
    for _ in range(20):
        if primary := ask_for_primary(settings, app):
            break
        time.sleep(0.2)
    else:
        # No Sentinel answers: this is the first start of the site.
        return first_primary(settings)
    if primary != settings["address"]:
        return primary
    return find_successor(settings, app) or primary


def find_successor(settings: Settings, app: str) -> str:
    """Has a replica take over from this server, and returns its address. Empty if no replica can.

    The append-only file of a primary that has crashed may lack acknowledged writes, and replicas would copy that loss.
    """
    # After a boot, this server's own Sentinel knows nothing of the replicas yet.
    hosts = [host for host in settings["members"] if has_current_replica(ask_sentinel("REPLICAS", app, host=host))]
    if not hosts:
        return ""
    time.sleep(FRESH_OFFSETS_SECONDS)
    has_begun = False
    for _ in range(50):
        if (successor := ask_for_primary(settings, app)) not in ("", settings["address"]):
            return successor
        has_begun = has_begun or any(has_begun_failover(ask_sentinel("FAILOVER", app, host=host)) for host in hosts)
        time.sleep(0.2)
    return ""


def ask_for_primary(settings: Settings, app: str) -> str:
    return newest_primary(ask_sentinel("PRIMARY", app, host=member) for member in settings["members"])


def newest_primary(answers: Iterable[str]) -> str:
    """Returns the address with the highest epoch, or "". A Sentinel that has just started may name an old primary."""
    primaries = (primary for answer in answers for primary in parse_instances(answer))
    return max(((int(primary["config-epoch"]), primary["ip"]) for primary in primaries), default=(0, ""))[1]


def has_current_replica(answer: str) -> bool:
    """Returns whether Sentinel's answer to REPLICAS has a healthy replica that has only just lost its primary."""
    healthy = (replica for replica in parse_instances(answer) if replica["flags"] == "slave")
    return any(0 <= int(replica["master-link-down-time"]) < CURRENT_MILLISECONDS for replica in healthy)


def repair_append_only_file(settings: Settings, app: str) -> None:
    """Cuts off, once after a boot, the zeros that a power cut can leave. Valkey would refuse them at each start.

    They stand for writes that were not yet flushed.
    """
    manifest = f"{settings['data']}/apps/{app}/appendonlydir/appendonly.aof.manifest"
    checked = f"/run/colonnade-valkey-{app}.checked"
    if os.path.exists(manifest) and not os.path.exists(checked):
        as_valkey = ["setpriv", f"--reuid=valkey-{app}", f"--regid=valkey-{app}", "--init-groups"]
        done = subprocess.run([*as_valkey, "valkey-check-aof", "--fix", manifest], input=b"y\n", stdout=subprocess.PIPE)
        print(done.stdout.decode(errors="replace").rstrip().rpartition("\n")[2])
    open(checked, "a").close()
