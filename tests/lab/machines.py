"""Commands on a lab machine, over SSH, as an operator would give them."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractAsyncContextManager, contextmanager

from colonnade import lab
from colonnade.cli.lab import spec_of
from colonnade.model.site import Access, Role, Server
from colonnade.remote.connection import Remote, connect
from tests.lab.connections import complete
from tests.lab.sites import LabSite
from tests.lab.waiting import until


def connected(site: LabSite, server: str, user: str = "root") -> AbstractAsyncContextManager[Remote]:
    """A new login, for a test with an event loop of its own."""
    return connect(*_login(site, server, user))


def on(site: LabSite, server: str, command: str, user: str = "root") -> str:
    """What the command printed; it must succeed."""
    login = _login(site, server, user)

    async def run() -> tuple[int, bytes, bytes]:
        return await (await site.connections.remote(*login)).run(f"exec bash --norc -c {shlex.quote(command)}")

    status, output, error = complete(run())
    assert status == 0, (output + error).decode()
    return output.decode()


def _login(site: LabSite, name: str, user: str) -> tuple[Server, Access]:
    access = Access(user, site.state / "id_ed25519", site.state / "known_hosts", user_config=False)
    return Server(name, site.address_of(name), frozenset({Role.APP})), access


@contextmanager
def lost(site: LabSite, *servers: str) -> Iterator[None]:
    """They crash. Afterwards they start again, and the site is whole."""
    try:
        for server in servers:
            site.lab("stop", server)
        yield
    finally:
        for server in servers:
            site.lab("start", server)
    site.await_verdict()


def stop_for(site: LabSite, server: str, unit: str, seconds: float, whom: str = "all") -> None:
    signal = f"systemctl kill --kill-whom={whom} '{unit}' -s"
    on(site, server, f"{signal} STOP; sleep {seconds}; {signal} CONT; sleep 2")


def lose_during(site: LabSite, server: str, words: tuple[str, ...], is_due: Callable[[], bool]) -> str:
    """Runs a command, and crashes the server as soon as it is due. Returns the error with which the command ends."""
    with ThreadPoolExecutor() as pool:
        command = pool.submit(site.run, *words, check=False)
        until(lambda: command.done() or is_due(), "the moment does not come", 600)
        assert not command.done(), command.result()
        lab.stop(spec_of(site.session), server)
    done = command.result()
    assert done.returncode and "Traceback" not in done.stderr, done
    return done.stderr
