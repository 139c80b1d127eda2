"""reset [KEY…]: removes what Patroni knows of the cluster's past, while all Patronis are stopped.

After a restore the positions and timelines are those of another database, and no member would be fit to lead.
"""

from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import Cluster, exit_on_failure

PAST = ("leader", "status", "optime/leader", "failsafe", "history", "sync", "initialize")


def main(*more_keys: str) -> None:
    cluster = Cluster(read_settings())
    with exit_on_failure("reset"):
        for key in (*PAST, *more_keys):
            cluster.etcd.delete(cluster.prefix + key)
