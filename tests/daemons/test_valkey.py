"""Three real Valkeys and Sentinels with a site's files and programs."""

from __future__ import annotations

import json

import pytest

from colonnade.components.valkey import FORGET, STATE, WITHOUT_MAJORITY
from colonnade.components.valkey.instance import GUARD
from colonnade.model.recovery import FIRST_CACHE, LOST, ONLY_SERVER
from colonnade.onhost.lib.valkey import ASK, ASK_SENTINEL, ROOT
from colonnade.onhost.steps.cache_hand_over import hand_over_caches
from colonnade.remote.agent import COMMAND, payload
from tests.daemons import servers
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]


def start(server):
    """Starts Sentinel and Valkey as their units do."""
    start_sentinel(server)
    start_valkey(server)


def start_sentinel(server):
    server.run(f"mkdir -p /run/valkey-web; {ROOT}/keep-sentinel-state")
    server.start("sentinel", f"{account('valkey')} valkey-sentinel {STATE}/sentinel.conf")
    until(lambda: server.succeeds(f"{ASK_SENTINEL} PING"), "Sentinel is silent")


def start_valkey(server):
    server.run(f"{ROOT}/find-primary web")
    server.start("valkey", f"{account('valkey-web')} valkey-server /run/valkey-web/valkey.conf")
    until(lambda: server.succeeds(f"{ASK} web PING"), "Valkey is silent")


def account(name):
    return f"setpriv --reuid={name} --regid={name} --init-groups"


def kill(server, *daemons):
    for daemon in daemons:
        server.run(f"pid=$(cat /run/{daemon}.pid); kill -KILL $pid; timeout 30 tail -s 0.05 --pid=$pid -f /dev/null")


def is_primary(server):
    return server.run(f"{ASK} web ROLE").startswith("master")


def is_guarded(server):
    """Returns whether a primary has only the app's permission for CONFIG GET, and a replica only the password."""
    has_password = len(server.run(f"{ASK} web CONFIG GET primaryauth").split()) == 2
    may_read = server.run(f"{ASK} web ACL DRYRUN web CONFIG GET maxmemory") == "OK"
    return (may_read, has_password) == ((True, False) if is_primary(server) else (False, True))


def await_primary(members):
    """Returns the primary once all others replicate it, and each Sentinel knows that."""

    def is_whole():
        views = [member.run(f"{ASK_SENTINEL} INFO sentinel") for member in members]
        primaries = [member for member in members if is_primary(member)]
        expected = f"status=ok,address={primaries[0].address}:" if len(primaries) == 1 else "no primary"
        links = [member.run(f"{ASK_SENTINEL} SENTINEL REPLICAS web") for member in members]
        return all(expected in view and "slaves=2,sentinels=3" in view for view in views) and all(
            link.count("flags\nslave\n") == link.count("master-link-status\nok") == 2 for link in links
        )

    until(is_whole, "the cache is not whole", 120)
    until(lambda: all(map(is_guarded, members)), "a Valkey's password or permission does not suit its role")
    return next(filter(is_primary, members))


def test_the_cache_hands_over_restarts_and_goes_on_alone(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", (*servers.COMPONENTS, "valkey"))
    with servers.containers(root, servers.designed_site(tmp_path, "abc")) as started:
        members = list(started.values())
        for member in members:
            member.start("guard", f"{GUARD} web")
            start(member)
        first = await_primary(members)
        assert first.name == "a"
        first.run(f"{ASK} web SET key kept")

        # A reload applies the settings. If Valkey refuses a setting, the reload has systemd restart Valkey.
        live = f"{ROOT}/apps/web/live.conf"
        first.run("ln -s /bin/echo /usr/local/bin/systemctl")
        killed = first.run(f"sed -i 's/^hz .*/hz often/' {live}; {ROOT}/reload web")
        assert killed == "kill --kill-whom=main valkey-server@web.service"
        assert first.run(f"sed -i 's/^hz .*/hz 7/' {live}; {ROOT}/reload web") == ""
        assert first.run(f"rm /usr/local/bin/systemctl; {ASK} web CONFIG GET hz").split() == ["hz", "7"]

        for member in (started["b"], first):
            assert is_primary(first)
            answer = member.run(COMMAND, payload(hand_over_caches, member.address, ["web"]))
            assert json.loads(answer) == {"answer": None}
        assert not is_primary(first)
        second = await_primary(members)
        assert second.run(f"{ASK} web GET key") == "kept"

        # The first member of the spec follows the new primary, and its Sentinel keeps its identity.
        identity = first.run(f"{ASK_SENTINEL} SENTINEL MYID")
        kill(first, "valkey", "sentinel")
        first.run("rm /run/colonnade-valkey-web.checked")
        first.run("for file in /var/lib/valkey/apps/web/*/*.incr.aof; do truncate -s +100 $file; done")
        start(first)
        assert first.run(f"{ASK_SENTINEL} SENTINEL MYID") == identity
        assert first.run(f"grep -c 'monitor web {second.address} ' {STATE}/sentinel.conf") == "1"
        assert first.run("tail -n 1 /run/valkey-web/valkey.conf").startswith(f"replicaof {second.address} ")
        assert first.run("stat -c '%U %a' /run/valkey-web/valkey.conf") == "valkey-web 600"
        assert await_primary(members) == second

        first.run(f"{FORGET} 3")
        assert first.run(f"{ASK_SENTINEL} SENTINEL CKQUORUM web").startswith("OK")
        assert await_primary(members) == second

        # A primary with much to load lets a replica take over.
        second.run("fallocate -l 40M /var/lib/valkey/apps/web/large")
        kill(second, "valkey")
        start_valkey(second)
        assert not is_primary(second)
        third = await_primary(members)

        survivor = next(member for member in members if member != third)
        for member in members:
            kill(member, *(() if member == survivor else ("sentinel", "valkey")))
        until(lambda: "s_down" in survivor.run(f"{ASK_SENTINEL} SENTINEL PRIMARY web"), "the primary is not missed")
        survivor.run(f"touch {LOST}; {WITHOUT_MAJORITY}")
        assert survivor.run(f"{ASK} web APPEND key !") == "5"
        survivor.run(f"rm {LOST}; {WITHOUT_MAJORITY}")
        assert survivor.run(f"{ASK} web CONFIG GET min-replicas-to-write").split()[1] == "1"
        assert [member.log("guard") for member in members] == [""] * 3


def test_the_only_cache_stays_the_primary_when_empty_servers_are_listed_first(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", (*servers.COMPONENTS, "valkey"))
    with servers.containers(root, servers.designed_site(tmp_path, "abc")) as started:
        members, only = list(started.values()), started["c"]
        for member in members:
            member.run(f"printf {only.address} >{FIRST_CACHE}")
            member.start("guard", f"{GUARD} web")
        only.run(f"mkdir -p /run/valkey-web; touch {ONLY_SERVER}")
        start_valkey(only)
        assert only.run(f"{ASK} web SET key kept") == "OK"
        start(started["a"])
        start(started["b"])
        start_sentinel(only)
        assert await_primary(members) == only
        assert [member.run(f"{ASK} web GET key") for member in members] == ["kept"] * 3
