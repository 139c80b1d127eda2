"""Runs before each start of etcd. A member without data joins the cluster, or makes a new cluster with the others.

`join vote` runs after the start: it promotes a learner that has caught up to a voter. etcd accepts one learner at a
time. So members join one after the other, and the quorum never depends on a member that has not caught up.

`join ended` runs after each end of etcd. A member whose data makes it crash or hang joins anew, if the others
have a quorum.
"""

from __future__ import annotations

import os
import shutil
import sys
import time
from contextlib import suppress
from typing import Literal, NamedTuple

from colonnade.onhost.lib.files import remove, rename, write_atomically
from colonnade.onhost.lib.polling import poll
from colonnade.onhost.programs.etcd.crashes import forget_crashes, has_bad_data, note_end
from colonnade.onhost.programs.etcd.membership import (
    QUORUM_SECONDS,
    Member,
    Settings,
    ask,
    client,
    list_members,
    load_settings,
    read_status,
)

ATTEMPTS = 120
PAUSE = 0.5
Start = Literal["as it is", "refuse", "join", "replace data", "replace member"]


class Cluster(NamedTuple):
    url: str
    """The client URL of the member that has answered."""
    members: list[Member]
    own: Member | None
    """This server, found by its peer URL."""


def main(verb: str = "") -> None:
    try:
        if verb == "vote":
            become_voter(load_settings())
        elif verb == "ended":
            note_end(load_settings()["data"])
        else:
            prepare_start(load_settings())
    except OSError as error:
        sys.exit(str(error))


def choose_start(cluster: Cluster | None, *, has_data: bool, has_database: bool, is_bad: bool = False) -> Start:
    """Returns what this member has to do before it starts. Without a quorum there is no `cluster`."""
    if not cluster:
        # This is the first start of the site, or of a cluster whose members still have their data. In a new cluster
        # Patroni would create an empty database.
        return "refuse" if has_database and not has_data else "as it is"
    if has_data and is_bad and cluster.own:
        # The quorum has every committed entry. Under its old ID, the member would have forgotten its votes.
        return "replace member"
    if has_data:
        # With the data of a removed member, etcd would never start.
        return "as it is" if cluster.own else "replace data"
    # A member that has started and lost its data joins as a new member.
    return "replace member" if cluster.own and cluster.own.has_started else "join"


def prepare_start(settings: Settings) -> None:
    """Writes the members that etcd starts with. If needed, sets its data aside and joins it anew as a learner."""
    variables = write_members(settings, settings["initial_cluster"], "new")
    cluster = find_cluster(settings)
    data = settings["data"]
    server = settings["server"]
    has_data = os.path.isdir(f"{data}/member")
    has_database = os.path.exists(settings["has_database"])
    is_bad = bool(cluster and cluster.own) and has_data and has_bad_data(data, variables)
    start = choose_start(cluster, has_data=has_data, has_database=has_database, is_bad=is_bad)
    if start == "refuse":
        sys.exit("this site has had a database, and no majority of etcd answers: colonnade recover")
    if start == "as it is" or not cluster:
        return
    if start == "replace data":
        # Its server is being removed, and systemd has restarted etcd.
        if server in client(settings, cluster.url).keys(f"{settings['removed']}/"):
            sys.exit(f"{server} was removed from the cluster, and does not join it again for ten minutes")
        set_aside(data, "removed")
    if start == "replace member" and cluster.own:
        ask(settings, cluster.url, "cluster/member/remove", ID=cluster.own.id)
        if has_data:
            set_aside(data, "damaged")
        reason = "does not start with its data" if has_data else "has lost its data"
        print(f"{server} {reason}, and joins as a new member", flush=True)
        cluster = find_cluster(settings)
    cluster = add_learner(settings, cluster)
    names = (f"{server if member == cluster.own else member.name}={member.peer_url}" for member in cluster.members)
    write_members(settings, ",".join(names), "existing")


def set_aside(data: str, suffix: str) -> None:
    """Renames the data folder to end in `suffix`, replacing an earlier such folder, and forgets the crashes."""
    shutil.rmtree(f"{data}.{suffix}", ignore_errors=True)
    rename(data, f"{data}.{suffix}")
    forget_crashes(data)


def add_learner(settings: Settings, cluster: Cluster | None) -> Cluster:
    """Adds this server, unless the cluster has it already. Returns the cluster with this server."""
    for _ in range(ATTEMPTS):
        if cluster and cluster.own:
            return cluster
        learner = {"peerURLs": [settings["peer_url"]], "isLearner": True}
        if not (cluster and try_change(settings, cluster, "add", **learner)):
            time.sleep(PAUSE)
        cluster = find_cluster(settings)
    sys.exit(f"the cluster does not add {settings['server']} as a member: colonnade status")


def become_voter(settings: Settings) -> None:
    """Tries repeatedly to promote this member if it is a learner. Gives up without an error."""
    if not settings["others"]:
        return
    # It has started, so an earlier hang has had another cause.
    remove(f"{settings['data']}.hung")
    # The only member after a recovery has no other to ask, and Patroni waits for this unit at boot.
    if (status := read_status(settings, settings["client_url"])) and not status.get("isLearner"):
        return
    for _ in range(ATTEMPTS):
        if cluster := find_cluster(settings):
            own = cluster.own
            if not (own and own.is_learner) or try_change(settings, cluster, "promote", ID=own.id):
                return
        time.sleep(PAUSE)


def try_change(settings: Settings, cluster: Cluster, change: str, **request: object) -> bool:
    """Asks for a change of the members. Returns whether etcd has made it, and logs a refusal."""
    try:
        ask(settings, cluster.url, f"cluster/member/{change}", **request)
    except OSError as error:
        print(error, flush=True)
        return False
    return True


def find_cluster(settings: Settings) -> Cluster | None:
    """Asks the other members in turn for the cluster. Returns None if no member answers for a quorum."""
    for url in settings["others"]:
        if not (status := read_status(settings, url)) or status.get("isLearner"):
            continue
        # An election ends a request with an error.
        for _ in poll(QUORUM_SECONDS, 0.1):
            with suppress(OSError):
                members = list_members(settings, url)
                own = next((member for member in members if member.peer_url == settings["peer_url"]), None)
                return Cluster(url, members, own)
    return None


def write_members(settings: Settings, members: str, state: str) -> dict[str, str]:
    """Writes the environment variables of etcd's next start, and returns them."""
    variables = {"ETCD_INITIAL_CLUSTER": members, "ETCD_INITIAL_CLUSTER_STATE": state}
    text = "".join(f"{name}={value}\n" for name, value in variables.items())
    write_atomically(settings["members_file"], text, durable=False)
    return variables
