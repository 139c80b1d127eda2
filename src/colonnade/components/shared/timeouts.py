"""When daemons end a connection or replace a peer, in seconds. Templates have this module as `timeouts`.

Health checks move new requests much sooner, and end nothing.
"""

PAUSE = 3
"""Of one process or server, as for a snapshot or a live migration. No connection may end for it."""

# The proxies

UNANSWERED = 7
"""A server whose kernel acknowledges nothing for so long is gone. TCP sends a packet again after 3.1 s and 6.3 s, so
the first of these may fall into a pause or get lost.

Linux also applies this limit (`tcp-ut`) to a healthy peer that does not read. So connections that may carry more than
`SMALL_BODY` do not have it.
"""
SMALL_BODY = 32768
"""Bytes. With the largest headers they fit into the receive buffer that Linux gives each new connection."""
HAS_LARGE_BODY = (
    f"{{ req.hdr_val(Content-Length) gt {SMALL_BODY} }} || "
    "{ method POST PUT PATCH } !{ req.hdr(Content-Length) -m found }"
)
"""As a condition of HAProxy."""

NO_PRIMARY = 25
"""Connections to a primary that fails its checks stay until another server is primary, or for so long.

Its lease has ended by then. A late answer in which Patroni confirms the lease begins this time anew.
"""
LATE_ANSWER = PAUSE + 2
"""After a check of the primary has timed out, Patroni gets so long to confirm its lease."""

SLOW_HEALTH_PAGE = 10
"""A web server sends a worker no further health check while the last request for the page is this young."""
ONLY_SERVER_CHECK = 5
"""Between two health checks of nginx, Patroni and Valkey on a site of one server, where no check can move a request."""
ONLY_SERVER_WORKER_CHECK = 2
"""The same for a worker. An app with a disk is checked as on other sites: its restart waits for the next check."""
WORKER_CONNECTION_REUSE = 20
"""A connection to a Python worker gets new requests for at most so long. granian closes an idle one after 30 s."""
PROXY_KEEPALIVE_IDLE, PROXY_KEEPALIVE_INTERVAL, PROXY_KEEPALIVE_PROBES = 60, 10, 6
"""nginx closes no idle connection of a proxy. These probes end the connections of a lost proxy after two minutes."""

LONGEST_STALL = NO_PRIMARY + 10
"""With `limit_requests`, requests wait for a slot through a stall of this length, such as the slowest failover."""
OVERLOAD_WAIT = 1
"""The same in an overload, or at a page whose requests time out."""
LONG_QUEUE = 2
"""A queue that grows is an overload once a request has waited for so long.

Refusals must begin before visitors give up: each of those comes back with a new TLS handshake, which adds to the load.
"""

LONGEST_SILENCE = 3600
"""Of a WebSocket or an event stream, in both directions. Programs that keep them open for longer send a ping."""

LONGEST_STATEMENT = 25 * 3600
"""Above the largest `migrate_limit`. A process that a reload has replaced keeps its connections for as long."""
HALF_CLOSED = 30
"""After the server has closed its end. A pool learns of that only at its next use, and until then its connection would
keep such a process."""
REPLACED_PROCESSES = 20
"""Reloads that a replaced process outlives. Each holds its memory until its last connection ends."""

UPLOADED_FILE = PAUSE + 2
"""For each part of a file from its storage. Then nginx answers from its cache, so this is no longer than it must be."""

# Virtual addresses

ADVERTISEMENT = 0.1
"""Of VRRP. An address moves after three are missed, also in a pause: new clients need not wait for its end."""
ADVERTISEMENT_WITH_MOVER = PAUSE / 2
"""A move by a provider ends all connections. So three of these outlast a pause and the interval before it."""
HAPROXY_ANSWER, HAPROXY_ANSWER_WITH_MOVER = 2, PAUSE + 1
"""A load balancer gives its addresses up if its HAProxy leaves a check unanswered for so long."""
FORMER_HOLDER = PAUSE + 0.5
"""After a load balancer's last advertisement or ping, the new holder passes on packets of its connections instead of
resetting them. If it has crashed, their clients learn that so much later."""
FIRST_PING = 2
"""So much longer a busy former holder may need to say that it has connections."""

# PostgreSQL and PgBouncer

KEEPALIVE_IDLE, KEEPALIVE_INTERVAL, KEEPALIVE_PROBES = 5, 1, UNANSWERED
"""A lost client's locks are released after 12 s, instead of the kernel's two hours. The probes outlast a pause."""
REPLICATION_SILENCE = 2 * PAUSE + 1
"""`wal_sender_timeout` and `wal_receiver_timeout`. Each side asks for an answer only after half of it."""

# etcd

ETCD_ELECTION = 1
"""etcd's default, and shorter than a pause: an election ends no connection.

One can begin after twice this time. Longer ones would outlast Patroni's `retry_timeout` of 5 s when the leader's server
is lost, and Patroni would demote a healthy primary.
"""
ETCD_HEARTBEAT = ETCD_ELECTION / 5
"""Heartbeats are most of what an idle etcd does, and it allows no fewer."""

# Valkey and Sentinel

CACHE_PRIMARY_DOWN = PAUSE + 1
"""Sentinel replaces a primary that leaves a ping unanswered for so long. A pause must pass without that."""
CACHE_REPLICA_LAG = PAUSE + 1
"""A primary refuses writes when no replica has reported for so long. They report once a second.

No longer than `CACHE_PRIMARY_DOWN`: a partitioned primary must refuse writes by the time that another one takes them.
"""
CACHE_BRIEFLY_DOWN = 1.2
"""A silent primary fails two checks of a proxy within 2.7 s. If it passes again so soon, no Sentinel has missed it."""
CACHE_FAILOVER = 4
"""From Sentinel's decision until the replicas have left the former primary (2 s), and the proxies have noticed."""
CACHE_REPLICATION_SILENCE = 10
"""Then a replica connects again. The primary pings it once a second."""
CACHE_KEEPALIVE = 10
"""Of a quiet client. Valkey then sends three probes, a third of this apart."""
