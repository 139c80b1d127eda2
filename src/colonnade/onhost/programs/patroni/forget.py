"""forget NAME: removes what Patroni keeps of a removed server.

Otherwise its member key would stay until its lease ends, and for two hours its replication slot, which keeps WAL that
nobody reads.
"""

from contextlib import suppress

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import STAMPS, Cluster, ClusterSettings, exit_on_failure
from colonnade.onhost.lib.polling import poll


class Settings(ClusterSettings):
    slots_ttl: str


def main(server: str) -> None:
    settings: Settings = read_settings()
    cluster, slot = Cluster(settings), server.replace("-", "_")
    with exit_on_failure("forget"):
        cluster.etcd.delete(f"{cluster.prefix}members/{server}")
        cluster.etcd.delete(f"{cluster.prefix}{STAMPS}{server}")
        if has_slot(cluster, slot):
            try:
                # Meanwhile Patroni drops the slots of all members that are away. Slots in use are not affected.
                keep_slots_for(cluster, "1")
                await_dropped(cluster, slot)
            finally:
                keep_slots_for(cluster, settings["slots_ttl"])


def has_slot(cluster: Cluster, slot: str) -> bool:
    """Returns whether Patroni's status in etcd still lists the replication slot."""
    return f'"{slot}"' in cluster.etcd.get(f"{cluster.prefix}status").value


def keep_slots_for(cluster: Cluster, duration: str) -> None:
    output_of(*cluster.patronictl, "edit-config", "--force", "--quiet", "-s", f"member_slots_ttl={duration}")


def await_dropped(cluster: Cluster, slot: str) -> None:
    """Waits up to 30 s until Patroni has dropped the replication slot. Raises OSError if it has not."""
    for _ in poll(30, 0.5):
        with suppress(OSError):
            if not has_slot(cluster, slot):
                return
    raise OSError(f"Patroni has not dropped the slot {slot} within 30 s; try: colonnade status")
