"""What must never change, because running sites have it: names, folders and passwords that outlive an upgrade.

`make golden` does not write this file. When a test fails here, undo the change, or write what takes running sites over.
"""

from __future__ import annotations

import json
from functools import cache
from hashlib import sha256

import pytest

from colonnade.components import discover
from colonnade.components.app.api import RELEASES
from colonnade.components.tls.authorities import signer
from colonnade.model import recovery, revision
from colonnade.model.authority import Authority
from colonnade.model.design import Design
from colonnade.model.resources import File, Unit
from colonnade.onhost.lib import manifest, metrics, ssh_keys, standby_paths
from colonnade.onhost.lib.document_versions import VERSIONS
from colonnade.onhost.lib.postgres import RECORD as POSTGRES_RECORD
from colonnade.onhost.lib.unit_names import instance_name
from colonnade.onhost.programs.patroni import failover
from colonnade.onhost.steps import events, lock, release_state, takeover_record
from colonnade.onhost.steps.candidates import LEASES
from colonnade.onhost.steps.change_number import number_path
from colonnade.onhost.steps.workers import worker_units
from colonnade.operations.opening.unfinished_restore import note_path
from tests.sites import VAULT, design_of, file_of, with_every_alert

# Why, and the names.
UNITS = {
    "Under another name a second daemon would start beside it, with the same data and ports.": """
        etcd.service patroni.service prometheus.service prometheus-alertmanager.service valkey-sentinel.service
        valkey-server.service valkey-server@web.service colonnade-follower.service""",
    "The old one is stopped last: until then the new one finds its port taken and the apply fails.": """
        haproxy.service keepalived.service nginx.service pgbouncer.service colonnade-endpoints.service
        colonnade-reconnect.socket
        colonnade-etcd-metrics.service colonnade-backup-server.service colonnade-uploaded-files.service
        prometheus-nginx-exporter.service prometheus-node-exporter.service prometheus-pgbouncer-exporter.service
        prometheus-postgres-exporter.service prometheus-redis-exporter.service""",
    "The old unit unmounts the folder of uploaded files while the app works with the new one's.": """
        colonnade-uploads-web.service""",
    "Both would act: move an address, order a certificate, back up or end a drain, each against the other.": """
        colonnade-mover.service colonnade-certificates-boot.service colonnade-certificates.timer
        colonnade-haproxy-watch.service colonnade-failover.service colonnade-failover-boot.service
        colonnade-backup.timer colonnade-backup-watch.timer colonnade-backup-verification.timer
        colonnade-overdue-query-watch.service
        colonnade-canary.service colonnade-access-log.timer colonnade-reserved-blocks.service
        colonnade-undrain.service colonnade-heal.service colonnade-access-log-sync.service
        colonnade-live-record-watch.service colonnade-hung-worker-watch.service
        colonnade-corruption.service colonnade-ballast.timer
        colonnade-statements.service colonnade-events.service colonnade-cache-guard@web.service
        colonnade-analyze.timer
        colonnade-scheduled-job-metrics@web.timer colonnade-standby.service colonnade-custom-domains.service""",
    "Debian's own: only Debian renames them.": """
        chrony.service nftables.service ssh.service systemd-journald.service systemd-sysctl.service
        systemd-journald@requests.socket""",
}

# File, line in it, why. Of a site called trio with an app called web.
LINES = (
    ("/etc/patroni/config.yml", "scope: trio", "Patroni finds no cluster in another scope, and makes an empty one."),
    ("/etc/colonnade/patroni/reset.json", '"site": "trio",', "Programs look for Patroni's keys in /service/trio/."),
    ("/etc/patroni/config.yml", "data_dir: /var/lib/postgresql/17/colonnade", "The database would be copied anew."),
    ("/etc/patroni/config.yml", "username: postgres", "The superuser is made with the cluster, never later."),
    ("/etc/patroni/config.yml", "username: replicator", "Replicas lose the primary: the role is made once."),
    ("/etc/patroni/config.yml", "username: rewind", "An old primary cannot rejoin: the role is made once."),
    ("/etc/default/etcd", "ETCD_DATA_DIR=/var/lib/etcd/colonnade", "The member forgets its votes and is refused."),
    ("/etc/default/etcd", "ETCD_INITIAL_CLUSTER_TOKEN=trio", "With another token members make a second cluster."),
    ("/etc/colonnade/valkey/apps/web/valkey.conf", "dir /var/lib/valkey/apps/web", "The cache and its jobs are gone."),
    ("/etc/colonnade/valkey/sentinel.conf", "dir /var/lib/valkey/sentinel", "Sentinels forget who is the primary."),
    ("/etc/colonnade/valkey/sentinel.conf", "sentinel auth-user web site-sentinel", "They know the cache as `web`."),
    ("/etc/colonnade/backups/pgbackrest.conf", "[colonnade]", "Backups of another stanza cannot be restored."),
    ("/etc/colonnade/backups/pgbackrest.conf", "repo1-path=/var/lib/pgbackrest", "All backups seem to be gone."),
    ("/etc/colonnade/databases/roles.sql", 'REVOKE ALL ON DATABASE "web" FROM PUBLIC;', "The app's tables are in it."),
    ("/etc/colonnade/databases/roles.sql", "GRANT pg_monitor TO prometheus;", "Alerts about the database fall silent."),
    (
        "/etc/colonnade/uploads/web.json",
        '"metadata": "postgres://root@/web_uploads?host=%2Frun%2Fpgbouncer&port=6432",',
        "Uploaded files are in this database.",
    ),
)

# Purpose, password, why. Of the key in tests/sites.py.
PASSWORDS = (
    ("app/web/secret_key", "a-3FON021YvNIBA0BwkGjRe4lmCs4iAe", "Visitors are logged out, signed links end."),
    ("gate", "KLGWlnineIsYhpnZa27iCANZ-NUk5n0P", "Endpoints of two versions refuse each other during the apply."),
    ("patroni/rest", "5HiLcJd_EtZVR0zcABuuH1Ycgmr8JBkU", "Patronis of two versions refuse each other's requests."),
    ("pgbouncer/metrics", "ethIoaWNy9ooQOOtgSpIMrnYJBeGGgb5", "Alerts about connections fall silent."),
    ("postgres/app/web", "YekldXEcVxV8_aIoS_7cbKO9ODaUgnpT", "PgBouncer refuses workers that still run."),
    ("valkey/sentinel", "Vk2WdLwlYAKmY5H6MS_h01Z8qPn3VGn1", "Sentinels cannot agree on a failover."),
    ("valkey/web", "whepn0qVOTZ9KIauCWl7TqiOp2EDB1Rz", "The cache refuses workers that still run."),
    ("valkey/web/site-health", "qAu0neOBMuJ_eB_Ryk0IBMrYOfvk-uEn", "Endpoints take the cache for lost."),
    ("valkey/web/site-metrics", "A-le5bInzjRcDkFbRSH5Ve9KrxFYkYKh", "Alerts about the cache fall silent."),
    ("valkey/web/site-operator", "1Fwccqq7dvGi0yJpdUgoO7hskpqs2zCt", "The apply cannot ask the cache that runs."),
    ("valkey/web/site-replication", "tK5em-tXD1z6shGhXxH_v7dFhsWFlc2s", "Replicas of the cache lose the primary."),
    ("valkey/web/site-sentinel", "DVlsMtHeKRIwFWkWpdJTKSYw3udUjk-0", "Sentinels take a cache that serves for lost."),
)

# First digits of the certificate's SHA-256, of the CA in tests/golden.
AUTHORITIES = {
    Authority.ETCD: "2318535e9fa92165",
    Authority.DATABASE: "b7b770ce9d1589b4",
    Authority.POOLING: "568f6cd0402d31f8",
    Authority.MONITORING: "2f739df3ea716748",
}
"""With another CA, servers that are updated and those that are not yet refuse each other's certificates."""

# As it is, as it must be, why.
STATE = (
    (manifest.MANIFEST, "/var/lib/colonnade/manifest.json", "Everything is installed and restarted once more."),
    (release_state.ROOT, "/srv/colonnade", "Servers seem to have no release, and a rollback finds none."),
    (RELEASES, "/srv/colonnade", "New servers get no release."),
    (lock.PATH, "/run/colonnade.lock", "Operators with two versions apply at the same time."),
    (POSTGRES_RECORD, "/etc/colonnade/postgresql-version", "The site is taken for one on PostgreSQL 17."),
    (revision.PATH, "/etc/colonnade/secrets-revision", "An old secrets file brings revoked passwords back."),
    (recovery.HAS_DATABASE, "/etc/colonnade/has-database", "Blank servers start an empty database."),
    (recovery.LOST, "/etc/colonnade/lost-servers", "A recovered site stops serving."),
    (recovery.UNFINISHED_RESTORE, "/etc/colonnade/unfinished-restore", "An apply starts a partly restored database."),
    (
        recovery.UNFINISHED_RECOVERY,
        "/etc/systemd/system/patroni.service.d/90-unfinished-recovery.conf",
        "Patroni never starts again after an interrupted recovery.",
    ),
    (note_path("page", "web"), "/etc/colonnade/restore-owns-page-of-web", "A repeated restore leaves the app closed."),
    (number_path("web"), "/var/lib/colonnade/last-change-of-web", "After two outages an older release can win."),
    (standby_paths.STANDS_BY, "/etc/colonnade/stands-by", "Both sites of a pair take writes."),
    (standby_paths.TAKEOVER, "/etc/colonnade/takeover.json", "A standby that has taken over refuses each apply."),
    (standby_paths.FOLLOWS, "/var/lib/colonnade-standby/follows", "A standby stops following."),
    (takeover_record.NAME, "takeover.json", "A site that returns does not learn of the takeover."),
    (LEASES, "/var/lib/colonnade-leases", "A drain that was meant for minutes never ends."),
    (events.FOLDER, "/var/lib/colonnade-events", "`events` lists no earlier command."),
    (ssh_keys.OPERATOR_KEYS, "/etc/colonnade/operators", "The apply locks out the operators who have only this key."),
    (recovery.UNFINISHED_PATCH, "/var/lib/colonnade-patch", "An interrupted patch leaves its server drained."),
    (metrics.FOLDER, "/var/lib/colonnade-metrics", "Alerts about backups and patches fall silent."),
    (discover()["haproxy"].state_files[0], "/var/lib/colonnade-drained/edge", "Drained web servers get traffic."),
    (discover()["haproxy"].state_files[1], "/var/lib/colonnade-drained/maintenance", "Maintenance ends by itself."),
    (discover()["endpoints"].state_files[0], "/var/lib/colonnade-drained/endpoints", "Drained workers get traffic."),
)

DOCUMENTS = {"manifest.json", "deploy.json", "release.json", "history.jsonl", "facts.json", "addresses.json"}
"""Under another name their content is forgotten: releases, an interrupted deploy, the lab's addresses."""


@cache
def site() -> Design:
    """trio with everything that the list needs."""
    return design_of(with_every_alert())


def test_units_keep_their_names() -> None:
    """A new unit belongs into the list as well."""
    names = {unit.name for server in site().servers.values() for _, unit in server.all(Unit)}
    assert names == {name for group in UNITS.values() for name in group.split()}


def test_workers_keep_their_names() -> None:
    """A deploy starts and ends workers by these names; workers of a release from before would run on."""
    assert worker_units("web", [instance_name(1, slot) for slot in (0, 1)]) == [
        "colonnade-web@1.service",
        "colonnade-web@1b.service",
    ]


@pytest.mark.parametrize(("path", "line", "why"), LINES)
def test_data_stays_where_it_is(path: str, line: str, why: str) -> None:
    lines = [text.strip() for text in file_of(site(), "a", path).splitlines()]
    assert line in lines, why


def test_apps_keep_their_role() -> None:
    """It owns the app's tables: another one may not read them."""
    assert """'CREATE DATABASE "web" OWNER "web" """ in file_of(site(), "a", "/etc/colonnade/databases/roles.sql")


def test_programs_find_patronis_keys_in_etcd() -> None:
    """An old server and a new one must count the same votes."""
    cluster = failover.Cluster(json.loads(file_of(site(), "a", "/etc/colonnade/patroni/failover.json")))
    assert (cluster.patroni_keys, cluster.vote_keys) == ("/service/trio/", "/colonnade/trio/shut-out/")


@pytest.mark.parametrize(("purpose", "password", "why"), PASSWORDS)
def test_passwords_stay_the_same(purpose: str, password: str, why: str) -> None:
    """Derived as before, and still used: as itself or as its hash."""
    assert VAULT.password(purpose) == password, why
    forms = (password, sha256(password.encode()).hexdigest())
    assert any(form in file.content for _, file in site().servers["a"].all(File) for form in forms), why


def test_servers_go_on_trusting_each_other() -> None:
    assert {name: signer(VAULT, name).identifier[:16] for name in AUTHORITIES} == AUTHORITIES


@pytest.mark.parametrize(("path", "expected", "why"), STATE)
def test_state_on_servers_stays_where_it_is(path: str, expected: str, why: str) -> None:
    assert path == expected, why


def test_documents_keep_their_names() -> None:
    assert VERSIONS.keys() >= DOCUMENTS
