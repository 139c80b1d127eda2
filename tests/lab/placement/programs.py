"""Finds a site's programs among this computer's processes, which works also while their server is cut off."""

from __future__ import annotations

import threading
from contextlib import contextmanager, suppress
from pathlib import Path

from tests.lab.waiting import until

BOT = "python shop.py only-bot"


def running(shop, command):
    """Returns the server of each process whose command line begins with these words, by process id."""
    found, words, site = {}, command.replace(" ", "\0").encode(), shop.site.name
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            is_command = (process / "cmdline").read_bytes().startswith(words)
            if is_command and site in (process / "root/etc/hosts").read_text():
                found[int(process.name)] = (process / "root/etc/hostname").read_text().strip()
    return found


def holder(shop):
    (server,) = running(shop, BOT).values()
    return server


def await_bot_on(shop, server):
    until(lambda: list(running(shop, BOT).values()) == [server], f"the bot has not moved to {server}", 120)


@contextmanager
def never_twice(shop, command):
    """Fails if two such processes run at one moment. Yields all that it has seen."""
    seen, together, ended = {}, [], threading.Event()

    def watch():
        while not ended.wait(0.25):
            seen.update(now := running(shop, command))
            if len(now) > 1:
                together.append(now)

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield seen
    finally:
        ended.set()
        watcher.join()
    assert seen and not together
