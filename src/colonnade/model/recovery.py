"""Files by which servers remember what matters after a disaster."""

from __future__ import annotations

from colonnade.onhost.lib.standby_paths import STANDS_BY, TAKEOVER

HAS_DATABASE = "/etc/colonnade/has-database"
"""On all servers of a site that has had a database. With it, etcd starts no new cluster, so Patroni runs no initdb."""
LOST = "/etc/colonnade/lost-servers"
"""Names of the servers that `recover` has given up. With it, a load balancer and the cache serve without a majority."""
ONLY_SERVER = "/etc/colonnade/only-server"
"""On the only server of a site, until others have joined. With it, the cache serves without a replica."""
FIRST_CACHE = "/etc/colonnade/first-cache"
"""On cache servers while a site of one server grows. It has that server's address, whose cache stays the primary."""
UNFINISHED_RESTORE = "/etc/colonnade/unfinished-restore"
"""On database servers while a restore replaces their data. It has the command that finishes the restore."""
STALE_CACHE = "/etc/colonnade/stale-cache"
"""With `-of-APP`, on database servers from the loss of commits until that app's Valkey has been cleared."""
UNFINISHED_RECOVERY = "/etc/systemd/system/patroni.service.d/90-unfinished-recovery.conf"
"""On database servers while `recover` promotes one of them. With it, Patroni does not start."""
UNFINISHED_PATCH = "/var/lib/colonnade-patch"
"""On a server from the beginning of its patch until it has succeeded."""

MARKERS = (FIRST_CACHE, HAS_DATABASE, LOST, ONLY_SERVER, STANDS_BY, TAKEOVER)
"""What an apply looks for."""
