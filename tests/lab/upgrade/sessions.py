"""Visitors of the guestbook, which counts the visits of each session in the cache."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from subprocess import CalledProcessError
from threading import Event, Thread

from tests.lab.curl import asked
from tests.lab.sites import LabSite

ASK_CACHE = """
import os, socket, sys, urllib.parse
url = urllib.parse.urlsplit(os.environ["VALKEY_URL"])
connection = socket.create_connection((url.hostname, url.port), timeout=30)
connection.sendall(f"AUTH {url.username} {url.password}\\r\\n{sys.argv[1]}\\r\\n".encode())
answers = connection.makefile()
answers.readline()
print(answers.readline().strip())
"""


def ask_cache(site: LabSite, app: str, command: str) -> str:
    """The first line of the answer that the app gets."""
    return site.run("exec", "-e", "lab", "--app", app, "--", "python3", "-c", ASK_CACHE, command).stdout.strip()


def new_session() -> str:
    return secrets.token_hex(16)


def visit(site: LabSite, session: str) -> int | None:
    """The number of this visit; None if the cache did not answer."""
    status, _, body = asked(site, "trio.example.com", "/visits.json", "--max-time", "30", "-b", f"session={session}")
    return json.loads(body)["visits"] if status == 200 else None


@contextmanager
def counted_visits(site: LabSite) -> Iterator[list[int | None]]:
    """The numbers that one session gets all the while."""
    session, numbers, stop = new_session(), list[int | None](), Event()

    def repeat() -> None:
        while not stop.wait(0.2):
            # Connections are the matter of `traffic`.
            with suppress(CalledProcessError):
                numbers.append(visit(site, session))

    thread = Thread(target=repeat)
    thread.start()
    try:
        yield numbers
    finally:
        stop.set()
        thread.join()
