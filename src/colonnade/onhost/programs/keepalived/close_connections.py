"""close-connections ADDRESS: closes the connections to a virtual address that has moved to another load balancer.

The other load balancer would reset them when their clients send the next request, and the request would be lost. A
connection without an in-flight request is closed at once, the others after their response.
"""

from __future__ import annotations

import re
import time
from typing import TypedDict

from colonnade.onhost.lib.commands import output
from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.polling import poll

# Seconds for all responses, and for an answer of HAProxy.
PATIENCE, ANSWER_SECONDS = 60, 0.5
CLIENT = re.compile(r" src=(?:::ffff:(?=[0-9.]+:\d+ ))?([0-9a-f.:]+):(\d+) fe=https? ")


class Settings(TypedDict):
    haproxy: str


def main(address: str) -> None:
    settings: Settings = read_settings()
    established = ("state", "established", "src", address)
    for _ in poll(PATIENCE, 0):
        try:
            sessions = ask_haproxy(settings["haproxy"], "show sess", ANSWER_SECONDS)
        except TimeoutError:
            sessions = ""  # A HAProxy that hangs sends no response either.
        except OSError:
            return
        output("ss", "--kill", "--tcp", "--numeric", *established, "and", "not", in_flight(sessions), check=False)
        time.sleep(0.1)
        if not output("ss", "-Htn", *established, check=False):
            return
        # The address may return, with new connections.
        if output("ip", "-o", "addr", "show", "to", address, check=False):
            return


def in_flight(sessions: str) -> str:
    """Returns a filter of `ss` for the visitors that HAProxy's `show sess` lists. Port 0 matches no connection."""
    clients = (f"[{host}]:{port}" if ":" in host else f"{host}:{port}" for host, port in CLIENT.findall(sessions))
    return f"( dport = :0 {''.join(f'or dst {client} ' for client in clients)} )"
