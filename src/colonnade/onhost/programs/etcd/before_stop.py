"""Runs before systemd ends etcd. A leader hands over to another member, so that the cluster needs no election."""

from __future__ import annotations

import os

from colonnade.onhost.lib.etcd import MOVE_LEADER
from colonnade.onhost.programs.etcd.membership import ask, load_settings, read_status


def main() -> None:
    # systemd also runs this after a crash.
    if not os.environ.get("MAINPID"):
        return
    settings = load_settings()
    own = read_status(settings, settings["client_url"])
    if not own or own.get("leader") != own["header"]["member_id"]:
        return
    for url in settings["others"]:
        try:
            if other := read_status(settings, url):
                ask(settings, settings["client_url"], MOVE_LEADER, targetID=other["header"]["member_id"])
                print(f"{url} is the leader now")
                return
        except OSError as error:
            print(error)
