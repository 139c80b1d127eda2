"""`forget NAME PEER-URL` removes a member from the cluster, if it is there.

While another member is down, etcd refuses if the cluster would lose its quorum.
"""

from __future__ import annotations

import sys
import time

from colonnade.onhost.programs.etcd.membership import ask, client, list_members, load_settings


def main(name: str, peer_url: str) -> int:
    settings = load_settings()
    url = settings["client_url"]
    for _ in range(20):
        try:
            ids = [own.id for own in list_members(settings, url) if own.name == name or own.peer_url == peer_url]
            if not ids:
                return 0
            # etcd stops when it is removed, and systemd restarts it. With this key, `join` does not add it again.
            client(settings, url).put(f"{settings['removed']}/{name}", peer_url, seconds=600)
            ask(settings, url, "cluster/member/remove", ID=ids[0])
        except OSError as error:
            print(error, file=sys.stderr)
            time.sleep(0.5)
    return 1
