"""`doctor` and a takeover's rehearsal name a live release that the bucket lacks."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.operations.deploy.servers.server_steps import AppServers
from colonnade.operations.restore.unsaved_releases import find_unsaved_releases
from colonnade.remote.connection import Remote, Result
from colonnade.remote.fleet import Fleet
from tests.sites import designed, example, with_options


@pytest.mark.parametrize(
    ("status", "files", "saved", "named"),
    [(0, "web.json", "new", []), (0, "web.json", "old", ["old"]), (0, "", "", ["none"]), (1, "", "", [])],
)
def test_the_live_release_is_compared_with_a_bucket_that_answers(steps, status, files, saved, named):
    def answer(remote, words, *_):
        return Result(status, (files if words.endswith(" ls") else json.dumps({"release": saved})).encode(), b"")

    steps.note(Remote, "run", answer)
    steps.note(AppServers, "survey", SimpleNamespace(live="new", intent=None))
    site = with_options(example("trio"), BackupOptions(bucket="shop", access_key="ID", secret_key="KEY"))
    session = SimpleNamespace(site=site, layout=lambda: designed("trio").layout)
    fleet = Fleet({server.name: Remote(server, None, sudo=False) for server in site.servers})
    assert [finding.problem.split()[-1] for finding in asyncio.run(find_unsaved_releases(session, fleet))] == named
