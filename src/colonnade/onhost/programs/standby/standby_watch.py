"""The daemon on each database server of a site with a partner: docs/design/standby.md.

It stops the server's part of the site when the partner has taken over. While the site serves, it commits a heartbeat.
While the site stands by, it tells the monitors how far the follower is, and whether the partner answers.
"""

from __future__ import annotations

import http.client
import os
import ssl
import time
from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.metrics import Sample, write_metrics
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.polling import wait_until
from colonnade.onhost.lib.standby_paths import FOLLOWER, FOLLOWS, FROZEN, STANDS_BY, STATE
from colonnade.onhost.lib.systemd import notify
from colonnade.onhost.steps import takeover_record
from colonnade.onhost.steps.follower import HEARTBEAT, psql, read_follower
from colonnade.onhost.steps.release_state import text
from colonnade.onhost.steps.server_role import may_take_writes
from colonnade.onhost.steps.takeover_record import Place, Takeover

# Seconds between two looks.
EVERY = 10
# Seconds for which a boot waits for the bucket. After that the database starts, or an outage of the bucket would end
# the site.
AT_BOOT = 30
# Seconds in which one look repeats a failed request. A takeover waits only a little longer than EVERY.
PATIENCE = 2.0
PREFIX = "colonnade_standby_"
REPLAYED = f"{STATE}/replayed"
"""The time of the last replayed commit. The follower itself does not run while the bucket is down."""


class Settings(TypedDict):
    site: str
    place: Place
    role: str
    """The program that stops the site on this server."""
    programs: str
    data: str
    sockets: str
    spec: str
    metrics: str
    partner_addresses: list[str]
    host: str
    health: str


def main(path: str) -> None:
    settings: Settings = read_settings(path)
    wait_until(lambda: obey_bucket(settings) or os.path.exists(STANDS_BY), AT_BOOT, 1)
    # Lets systemd start the units that have waited for the first look.
    notify()
    looked = time.monotonic()
    while True:
        gauges = watch_standby(settings) if os.path.exists(STANDS_BY) else commit_heartbeat(settings)
        samples = [Sample(PREFIX + name, int(value)) for name, value in gauges.items()]
        write_metrics(settings["metrics"], samples, {sample.name: "" for sample in samples})
        time.sleep(max(0, looked + EVERY - time.monotonic()))
        looked = time.monotonic()
        obey_bucket(settings)


def obey_bucket(settings: Settings) -> bool:
    """Stops the site here if the partner has taken over. Returns whether the bucket has answered.

    Only `take-over` lets a site serve again, whatever the bucket says later.
    """
    try:
        # An operator may have brought the record, and the bucket may be out of reach.
        obey(settings, takeover_record.read_local())
        in_bucket, local = takeover_record.fetch(settings["place"], PATIENCE), takeover_record.read_local()
        obey(settings, newest := takeover_record.newest(in_bucket, local))
        if newest and newest != local:
            takeover_record.keep_newest(newest)
        # The bucket is a new one, or was down during the takeover.
        if newest and newest != in_bucket:
            takeover_record.publish(settings["place"], newest, PATIENCE)
    except (Failed, OSError) as error:
        print(f"<4>{error}", flush=True)
        return False
    return True


def serving_partner(site: str, takeover: Takeover | None) -> str:
    """Returns the other site's name if the record says that it serves, and else nothing."""
    if takeover is None or takeover["serving"] == site:
        return ""
    return takeover["serving"]


def obey(settings: Settings, takeover: Takeover | None) -> None:
    """Fences this site if the record says that the partner has taken over, and this site may still take writes."""
    if (partner := serving_partner(settings["site"], takeover)) and may_take_writes():
        print(f"<2>{partner} has taken over: the database and the apps stop", flush=True)
        print(run([settings["role"], "fence"]).stdout, end="", flush=True)


def commit_heartbeat(settings: Settings) -> dict[str, float]:
    """Gives the standby a commit to replay, also on an idle site."""
    if not os.path.exists(f"{settings['data']}/standby.signal"):
        row = f"true, now(), '{settings['site']}', '{settings['spec']}'"
        columns = "is_only boolean PRIMARY KEY, written timestamptz, site text, spec text"
        psql(
            settings["programs"],
            settings["sockets"],
            "dbname=postgres options='-c synchronous_commit=local -c client_min_messages=warning'",
            f"CREATE TABLE IF NOT EXISTS {HEARTBEAT} ({columns})",
            f"INSERT INTO {HEARTBEAT} VALUES ({row}) ON CONFLICT (is_only) DO UPDATE "  # noqa: S608
            "SET written = excluded.written, site = excluded.site, spec = excluded.spec",
        )
    return {"active": 0}


def watch_standby(settings: Settings) -> dict[str, float]:
    """Returns the standby's gauges. Also saves the replayed time, and restarts a paused follower unless frozen."""
    follows = os.path.exists(FOLLOWS)
    gauges: dict[str, float] = {"active": 1, "follows": follows, "partner_up": partner_answers(settings)}
    if follower := follows and read_follower(settings["programs"], settings["data"]):
        gauges |= {"diverged": follower["has_diverged"], "outdated": follower["spec"] not in ("", settings["spec"])}
        if follower["replayed"] != float(text(REPLAYED) or 0):
            write_atomically(REPLAYED, str(follower["replayed"]))
        if follower["is_paused"] and not os.path.exists(FROZEN):
            run(["systemctl", "try-restart", "--no-block", FOLLOWER])
    return gauges | ({"replayed_timestamp_seconds": float(text(REPLAYED) or 0)} if follows else {})


def partner_answers(settings: Settings) -> bool:
    """Returns whether any address of the partner answers the health path without a server's error."""
    # The request has no secret, and the partner's CA may be in the middle of a rotation.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    for address in settings["partner_addresses"]:
        connection = http.client.HTTPSConnection(address, 443, timeout=5, context=context)
        try:
            connection.request("GET", settings["health"], headers={"Host": settings["host"]})
            if connection.getresponse().status < 500:
                return True
        except (OSError, http.client.HTTPException):
            continue
        finally:
            connection.close()
    return False
