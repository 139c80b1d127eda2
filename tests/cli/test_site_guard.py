"""A site runs one version of colonnade: what each command does at its first login."""

import asyncio
import json

import pytest

from colonnade.cli.common import site_guard
from colonnade.components.deploy_keys.grant import grant
from colonnade.errors import UserError
from colonnade.observe import site_identity
from colonnade.onhost.lib import manifest
from colonnade.onhost.steps import site_identity as step
from colonnade.operations.commands import COMMANDS, May
from colonnade.remote.connection import KeyRemote
from colonnade.remote.fleet import Fleet
from colonnade.version import VERSION
from tests.apply.fleet import fleet_of
from tests.sites import designed

DESIGN = designed("trio")
NEW, LOST, HANGS = {}, UserError("", "the connection was lost"), object()


def applied(finished, begun=None):
    record = {"colonnade": finished, **({"recorded_by": begun} if begun else {})}
    return {"units": {"etcd.service": {}}, **({"last_apply": record} if finished else {})}


SAME, OLDER, NEWER = applied(VERSION, VERSION), applied("0.7.0", "0.7.0"), applied("10.0.0", "10.0.0")


@pytest.fixture
def log_in(tmp_path, monkeypatch, capsys):
    """Checks a command against servers with these manifests, and returns what it has printed."""
    monkeypatch.setattr(manifest, "MANIFEST", str(tmp_path / "manifest.json"))
    monkeypatch.setattr(step, "STANDS_BY", str(tmp_path / "stands-by"))
    monkeypatch.setattr(site_identity, "PARTNER", str(tmp_path / "partner"))

    def run(command, *manifests):
        on = dict(zip(DESIGN.servers, manifests, strict=True))

        async def ask(remote, function, *arguments):
            # Each server is asked once.
            content = on.pop(remote.server.name)
            if content is LOST:
                raise LOST
            if content is HANGS:
                await asyncio.Event().wait()
            (tmp_path / "manifest.json").write_text(json.dumps(content))
            return json.loads(json.dumps(function(*arguments)))

        monkeypatch.setattr(site_identity, "ask", ask)
        asyncio.run(site_guard.check_site(command.split(), fleet_of(DESIGN)))
        return capsys.readouterr().err

    return run


@pytest.mark.parametrize("other", [OLDER, NEWER], ids=["older", "newer"])
def test_only_plan_and_apply_go_on_with_another_version(log_in, other):
    refused = set()
    connecting = {name for name, may in COMMANDS.items() if May.CONNECT in may}
    for command in connecting:
        try:
            assert log_in(command, other, other, other) == ""
        except UserError:
            refused.add(command)
    assert connecting - refused == {"plan", "apply"}


@pytest.mark.parametrize(
    ("server", "name"),
    [(OLDER, "colonnade 0.7.0"), (applied("0.1.0"), "colonnade 0.1.0"), (applied(None), "an older colonnade")],
)
def test_the_error_says_how_to_upgrade_and_how_to_run_the_sites_version(log_in, server, name):
    with pytest.raises(UserError, match=f"the site runs {name}, and this is colonnade {VERSION};") as caught:
        log_in("recover", server, LOST, NEW)
    assert "colonnade apply" in caught.value.hint and "uvx --from git+URL@COMMIT colonnade" in caught.value.hint


@pytest.mark.parametrize("newer", [NEWER, applied(VERSION, "10.0.0")], ids=["finished", "interrupted"])
def test_a_site_that_a_newer_colonnade_has_reached_needs_that_version(log_in, newer):
    with pytest.raises(UserError, match=r"install colonnade 10\.0\.0") as caught:
        log_in("deploy", SAME, newer, SAME)
    assert "apply" not in caught.value.hint


@pytest.mark.parametrize("servers", [(SAME, SAME, SAME), (NEW, NEW, NEW), (SAME, NEW, LOST), (LOST, LOST, LOST)])
def test_new_and_lost_servers_lock_nobody_out(log_in, servers):
    assert log_in("status", *servers) == ""


@pytest.mark.parametrize("behind", [applied("0.7.0", VERSION), OLDER], ids=["interrupted", "was away"])
def test_an_unfinished_upgrade_is_a_warning(log_in, behind):
    assert f"{VERSION} is unfinished on b\n  try: colonnade apply" in log_in("recover", SAME, behind, SAME)


def test_a_server_that_hangs_does_not_hide_the_answers_of_the_others(log_in, monkeypatch):
    monkeypatch.setattr(site_guard, "SECONDS", 0.05)
    with pytest.raises(UserError, match="the site runs"):
        log_in("status", HANGS, OLDER, OLDER)


def test_the_same_question_tells_that_the_site_stands_by(log_in, tmp_path):
    (tmp_path / "stands-by").touch()
    (tmp_path / "partner").write_text("shop\nwithout -e\n")
    assert log_in("status", SAME, SAME, SAME) == "note: this site stands by. Its partner shop is reached without -e\n"
    assert log_in("take-over", SAME, SAME, SAME) == ""


def test_a_key_compares_the_version_in_the_greeting_that_its_deploy_needs_anyway(monkeypatch):
    server, sent = DESIGN.layout.site.servers[0], []
    hello = grant(DESIGN.layout, server, DESIGN.layout.site.apps[0])["hello"]

    async def exchange(remote, name, request):
        sent.append(request)
        return json.dumps(hello)

    async def deploy():
        remote = KeyRemote(server, None, sudo=True)
        await site_guard.check_site(["deploy"], Fleet({server.name: remote}))
        return await site_identity.greet(remote)

    monkeypatch.setattr(site_identity, "exchange", exchange)
    assert asyncio.run(deploy())["terms"] and sent == [{"verb": "hello"}]
    # Servers of 0.7.0 and older send 1, and their keys refuse any other value.
    assert hello["protocol"] != 1
    hello["protocol"] = 1
    with pytest.raises(UserError, match="the site runs an older colonnade"):
        asyncio.run(deploy())
