"""What must hold for a site after a recovery."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime

from tests.lab.backups.queries import keys
from tests.lab.database import PATRONICTL, journal, roles
from tests.lab.machines import lost, on
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.waiting import until

ETCD = "/etc/colonnade/etcd/ask https://127.0.0.1:2379"
TWO_LOST = "Two of three servers are lost"


def written(site: LabSite) -> set[str]:
    with traffic(site) as running:
        running.await_writes(5)
    return set(running.seen.acknowledged)


def is_strict(site: LabSite) -> bool:
    return "synchronous_mode: quorum" in on(site, site.primary("patroni"), f"{PATRONICTL} show-config")


def lost_after(output: str) -> datetime:
    """Returns the time from which on `recover` has called commits lost."""
    (time,) = re.findall(r"The last commit that is left is from (.*) UTC", output)
    return datetime.fromisoformat(time).replace(tzinfo=UTC)


def etcd_hashes(site: LabSite) -> list[int]:
    """Returns each member's hash at one revision."""
    revision = json.loads(on(site, "a", f"{ETCD} put /test now -w json"))["header"]["revision"]
    ask = f"{ETCD} get /test >/dev/null && {ETCD} endpoint hashkv --rev={revision} -w json"
    return [json.loads(on(site, name, ask))[0]["HashKV"]["hash"] for name in "abc"]


def assert_survives_a_failover(site: LabSite, acknowledged: set[str]) -> None:
    """Checks that all members of etcd are equal, and that the next failover is fast, synchronous and loses nothing."""
    site.await_verdict(within=240)
    primary, *replicas = roles(site)

    def confirming() -> list[str]:
        sync = json.loads(on(site, primary, f"{ETCD} get --print-value-only /service/{site.name}/sync") or "{}")
        return sorted((sync.get("sync_standby") or "").split(","))

    until(lambda: confirming() == replicas, "commits do not wait for both replicas", 120)
    assert len(set(etcd_hashes(site))) == 1
    acknowledged = acknowledged | written(site)
    since = datetime.now(UTC).timestamp()
    with lost(site, primary):
        assert site.primary("patroni") in replicas
        acknowledged |= written(site)
        assert any("deleted the lease" in journal(site, name, "colonnade-failover", since) for name in replicas)
        assert not any("Disabled synchronous" in journal(site, name, "patroni", since) for name in replicas)
    assert acknowledged <= keys(site)
    assert len(set(etcd_hashes(site))) == 1
