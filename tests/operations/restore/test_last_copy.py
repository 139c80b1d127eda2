"""A backup that does not start costs no data that works, with the real PostgreSQL and pgBackRest."""

from __future__ import annotations

import json

import pytest

from colonnade.components.pgbackrest.api import FOLLOW, ROOT
from colonnade.onhost.lib import standby_paths as standby
from colonnade.onhost.steps.kept_data import KEPT, discard_kept, keep_data, kept_kind, put_back
from colonnade.operations.standby.promotion import OPEN_ARCHIVE
from colonnade.remote.agent import COMMAND, payload
from tests.lab.waiting import until
from tests.operations.restore.server import Server
from tests.operations.restore.test_programs import container, install_follower, restore, root, server
from tests.operations.restore.test_reset_disk import labels
from tests.postgres_paths import DATA

__all__ = ["container", "root", "server"]

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
OWN, PARTNER = "/var/lib/pgbackrest", "/var/lib/pgbackrest/partner"


def step(server: Server, function, *arguments):
    return json.loads(server.run(COMMAND, payload(function, *arguments)).stdout)["answer"]


def damage(server: Server, repository: str, label: str) -> None:
    server.run(f"truncate -s 9 {repository}/backup/colonnade/{label}/bundle/*")


def test_kept_data_survives_two_failed_restores(server):
    moment = server.write(1)
    server.archive()
    damage(server, OWN, labels(server)[0])
    server.write(2)
    server.stop()
    for _ in range(2):
        assert step(server, keep_data, DATA, "primary")
        assert restore(server, moment, check=False).returncode
    assert step(server, kept_kind) == "primary"
    step(server, put_back, DATA)
    server.start()
    step(server, discard_kept)
    assert server.rows() == [1, 2]
    assert step(server, kept_kind) is None


def test_nothing_is_kept_on_a_disk_without_room(server):
    server.stop()
    server.run(f"mv {DATA} /tmp/data; mount -t tmpfs -o size=20m small /var/lib/postgresql")
    try:
        assert not step(server, keep_data, "/tmp/data", "primary")
        assert step(server, kept_kind) is None
    finally:
        server.run("umount /var/lib/postgresql; rm -r /tmp/data")


def await_follower(server: Server, rows: str) -> None:
    until(lambda: server.ask("TABLE rows", standby.FOLLOWER_SOCKETS, check=False) == rows, "it does not follow", 60)


def test_a_standby_takes_the_backup_before_or_keeps_its_follower_and_archives_after_its_promotion(server):
    install_follower(server)
    # This site's own folder stays as it was before the partner's total loss.
    server.run(f"cp -a {OWN} /tmp/own")
    restore(server, None)
    server.start()
    # As Patroni leaves it on a promoted replica.
    server.run(f"echo \"recovery_target_lsn = ''\" >>{DATA}/postgresql.conf")
    server.back_up()
    server.back_up()
    server.write(1)
    server.archive()
    *_, earlier, newest = labels(server)
    server.stop()
    server.run(f"cp -a {OWN} /tmp/own/partner; rm -r {OWN}/* {DATA}; mv /tmp/own/* {OWN}; touch {standby.STANDS_BY}")
    try:
        damage(server, PARTNER, newest)
        assert f"backup {newest} does not start, so {earlier} was restored" in server.run(f"{FOLLOW} restore").stdout
        await_follower(server, "1")

        damage(server, PARTNER, earlier)
        failed = server.run(f"{FOLLOW} restore", check=False)
        assert failed.returncode == 1 and "goes on with the data that it had" in failed.stdout
        await_follower(server, "1")
        server.run(f"[ ! -e {KEPT} ]; {FOLLOW} promote 2")
    finally:
        server.run(f"systemctl stop {standby.FOLLOWER}; rm -r {standby.STANDS_BY} {standby.STATE}")

    server.start()
    assert "do not match stanza" in server.run(f"{ROOT}/backup", check=False).stdout
    server.run(f"{OPEN_ARCHIVE}; {OPEN_ARCHIVE}; {ROOT}/keep ls; {ROOT}/backup")
    # As before a site's first term.
    server.run(f"rm -r {OWN}/*; {OPEN_ARCHIVE}; {ROOT}/keep ls; {ROOT}/backup")
