"""Reads Patroni's keys from etcd on a database server, whichever release has set that server up."""

from colonnade.onhost.lib.patroni import Cluster, ClusterSettings


def read_patroni_keys(settings: ClusterSettings) -> dict[str, str] | None:
    """Returns the value of each key, or None if this server reaches no majority of etcd."""
    try:
        return {name: key.value for name, key in Cluster(settings).patroni_keys().items()}
    except OSError:
        return None
