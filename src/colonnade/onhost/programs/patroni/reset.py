"""reset [KEY…]: removes what Patroni knows of the cluster's past, while all Patronis are stopped.

After a restore the positions, timelines and stamps are those of another database, and no member would be fit to lead.
"""

from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import STAMPS, Cluster, exit_on_failure

PAST = ("leader", "status", "optime/leader", "failsafe", "history", "sync", "initialize")


def main(*more_keys: str) -> None:
    cluster = Cluster(read_settings())
    with exit_on_failure("reset"):
        stamps = [key for key in cluster.patroni_keys() if key.startswith(STAMPS)]
        for key in (*PAST, *stamps, *more_keys):
            cluster.etcd.delete(cluster.prefix + key)
