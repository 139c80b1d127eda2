"""announce INTERFACE ADDRESS…: gratuitous ARP (RFC 5227), so that the router sends here what is for the addresses."""

import socket
import struct
import sys

ETHERNET, IPV4, ARP, REQUEST = 1, 0x0800, 0x0806, 1
EVERYBODY = b"\xff" * 6


def main() -> None:
    interface, *addresses = sys.argv[1:]
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as link:
        link.bind((interface, 0))
        card = link.getsockname()[4]
        for address in map(socket.inet_aton, addresses):
            header = EVERYBODY + card + struct.pack("!HHHBBH", ARP, ETHERNET, IPV4, 6, 4, REQUEST)
            link.send(header + card + address + EVERYBODY + address)
