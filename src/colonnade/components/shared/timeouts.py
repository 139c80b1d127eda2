"""When the proxies end a connection, in seconds. Health checks move new requests much sooner, and end nothing."""

UNANSWERED = 5
"""A server whose kernel acknowledges nothing for so long is gone. A pause of 3 s and four lost packets in a row pass.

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

Its lease has ended by then.
"""

LONGEST_SILENCE = 3600
"""Of a WebSocket or an event stream, in both directions. Programs that keep them open for longer send a ping."""

LONGEST_STATEMENT = 25 * 3600
"""Above the largest `migrate_limit`. A process that a reload has replaced keeps its connections for as long."""
REPLACED_PROCESSES = 20
"""Reloads that such a process outlives. Each holds its memory until its last connection ends."""
