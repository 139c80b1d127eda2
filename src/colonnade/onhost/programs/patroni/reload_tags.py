"""Reloads Patroni, and waits until it knows whether this server is drained.

Patroni checks once a second if it has to reload, and needs longer under load. If Patroni is stopped, it reads its
configuration when it starts.
"""

import os
from contextlib import suppress
from typing import TypedDict

from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.own_files import read_settings
from colonnade.onhost.lib.patroni import ask_patroni
from colonnade.onhost.lib.polling import poll

SECONDS = 15


class Settings(TypedDict):
    url: str
    ca: str
    drained: str
    """Exists while this server is drained."""


def main() -> int:
    settings: Settings = read_settings()
    run(["systemctl", "reload", "patroni.service"])
    for _ in poll(SECONDS, 0.2):
        if run(["systemctl", "is-active", "patroni.service"]).returncode:
            return 0
        with suppress(OSError):
            tags = ask_patroni(f"{settings['url']}/patroni", settings["ca"], 2).get("tags", {})
            if bool(tags.get("nofailover")) == os.path.exists(settings["drained"]):
                return 0
    print(f"Patroni does not follow {settings['drained']}; if it has run since before its folder existed, restart it")
    return 1
