"""What a watched server is asked for."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from dataclasses import replace

import pytest

from colonnade.observe import heartbeat
from colonnade.observe.run_probes import PROBE_SECONDS
from tests.sites import example


def test_a_longer_ssh_timeout_gives_probes_more_time(monkeypatch):
    site, asked = example("guestbook"), []

    def open_agent(remote, step, commands, sockets, timeout):
        asked.append(timeout)
        raise asyncio.CancelledError

    monkeypatch.setattr(heartbeat, "connect", lambda *_: nullcontext())
    monkeypatch.setattr(heartbeat, "open_agent", open_agent)
    live = heartbeat.LiveServer(site.servers[0], (), ())
    with pytest.raises(asyncio.CancelledError):
        asyncio.run(live.keep_connected(replace(site.access, timeout=3 * site.access.timeout)))
    assert asked == [3 * PROBE_SECONDS]
