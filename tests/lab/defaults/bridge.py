"""Records the frames that pass the lab's own bridge."""

import socket
import struct
from contextlib import contextmanager

# Numbers of linux/if_packet.h, linux/if_ether.h and asm-generic/socket.h.
SOL_PACKET, ADD_MEMBERSHIP, STATISTICS, PROMISCUOUS = 263, 1, 6, 1
ALL_PROTOCOLS, SO_RCVBUFFORCE = 3, 33
BUFFER = 512 << 20


@contextmanager
def recording(site):
    """Yields a list that has every frame after the block. The kernel keeps the frames until then."""
    bridge, frames = site.network.bridge, []
    # Without a protocol, the socket gets nothing before it is bound to the bridge.
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0) as tap:
        tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER)
        tap.bind((bridge, ALL_PROTOCOLS))
        tap.setsockopt(SOL_PACKET, ADD_MEMBERSHIP, struct.pack("iHH8x", socket.if_nametoindex(bridge), PROMISCUOUS, 0))
        yield frames
        count, dropped = struct.unpack("II", tap.getsockopt(SOL_PACKET, STATISTICS, 8))
        assert not dropped
        frames += (tap.recv(1 << 17) for _ in range(count))
