"""Three real Valkeys and Sentinels with a site's files and programs."""

from __future__ import annotations

import json
import re

import pytest

from colonnade.components.local_proxy.paths import CONFIG, SOCKET
from colonnade.components.valkey import FORGET, STATE, WITHOUT_MAJORITY
from colonnade.components.valkey.instance import GUARD
from colonnade.model.recovery import FIRST_CACHE, LOST, ONLY_SERVER
from colonnade.onhost.lib.valkey import ASK, ASK_SENTINEL, ROOT
from colonnade.onhost.steps.cache_hand_over import hand_over_caches
from colonnade.onhost.steps.cached_keys import delete_keys
from colonnade.remote.agent import COMMAND, payload
from tests.daemons import servers
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
# A producer and a consumer that connect again at once, until the file /run/end exists. Prints what they have met.
CLIENTS = """
import json, os, re, socket, threading, time
user, password, port = re.search(r'\\nREDIS_URL="redis://(.*):(.*)@.*:([0-9]+)', open("/run/web.env").read()).groups()
met = {"errors": [], "accepted": [], "taken": []}

def run(command):
    while not os.path.exists("/run/end"):
        try:
            with socket.create_connection(("127.0.0.1", port)) as connection, connection.makefile() as answers:
                connection.sendall(f"AUTH {user} {password}\\r\\n".encode())
                line = answers.readline()
                while line and not os.path.exists("/run/end"):
                    task = str(time.monotonic())
                    connection.sendall(f"{command.format(task)}\\r\\n".encode())
                    line = answers.readline()
                    if line.startswith("*2"):
                        met["taken"].append([answers.readline() for _ in range(4)][3].strip())
                        continue
                    if line.startswith(":"):
                        met["accepted"].append(task)
                    elif line.startswith("-"):
                        met["errors"].append(line)
                    time.sleep(0.02)
        except OSError:
            time.sleep(0.02)

threads = [threading.Thread(target=run, args=(command,)) for command in ("LPUSH tasks {}", "BRPOP tasks 1")]
for action in (threading.Thread.start, threading.Thread.join):
    list(map(action, threads))
print(json.dumps(met))
"""
# Looks at the queues twice, 500 s apart by its own clock. The commands of its input run in between.
LOOKS = f"""
import json, re, sys
sys.path.insert(0, re.search(', "(.*zip)"', open("{GUARD}").read())[1])
from colonnade.onhost.programs.valkey import queues
with queues.connect("web", json.load(open("{GUARD}.json"))) as valkey:
    databases = queues.look(valkey, dict(), 0)
    for line in sys.stdin:
        valkey.call(*line.split())
    for sample in queues.samples("web", queues.look(valkey, databases, 500), 500):
        if "stalled" in sample.name:
            print(sample.labels["queue"], sample.value)
"""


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

        # After a restore only queues and counters stay, in each of Valkey's databases.
        keys = "SET page text\\nSET session 7 EX 999\\nHSET user a b\\nEXPIRE user 999\\nINCR ids\\nLPUSH tasks a\\n"
        for database in (0, 3):
            first.run(f"(printf '{keys}'; seq -f 'SET page-%g text' 5000) | ASK_SECONDS=60 {ASK} web -n {database}")
        for keep_queues, left in ((True, ["ids", "tasks"]), (False, [])):
            step = payload(delete_keys, "web", keep_queues=keep_queues)
            assert [json.loads(member.run(COMMAND, step))["answer"] for member in members] == [True, False, False]
            assert [sorted(first.run(f"{ASK} web -n {n} KEYS '*'").split()) for n in (0, 3)] == [left, left]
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

        # A primary that is back at once lets a replica take over, since its file may lack the last writes.
        assert second.run(f"{ASK} web", b"SET last kept\nWAIT 1 0\n").split()[0] == "OK"
        kill(second, "valkey")
        second.run("truncate -s 0 /var/lib/valkey/apps/web/*/*.incr.aof")
        start_valkey(second)
        assert not is_primary(second)
        third = await_primary(members)
        assert third.run(f"{ASK} web GET last") == "kept"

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


def test_a_hand_over_shows_the_clients_of_the_proxy_no_error_and_loses_no_task(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", (*servers.COMPONENTS, "valkey", "app"))
    with servers.containers(root, servers.designed_site(tmp_path, "abc")) as started:
        members, first = list(started.values()), started["a"]
        for member in members:
            member.start("guard", f"{GUARD} web")
            start(member)
        folders = re.findall(r"bind unix@(\S+)/", first.run(f"cat {CONFIG}"))
        first.run(f"mkdir -p $(dirname {SOCKET}) {' '.join(folders)}; cp /etc/colonnade/apps/web.env /run")
        primary = await_primary(members)
        first.start("proxy", f"haproxy -db -f {CONFIG}")
        until(lambda: first.log("proxy").count("Server cache-web/") >= 2, "the proxy does not leave the replicas")
        first.write("/run/clients.py", CLIENTS)
        first.start("clients", "python3 /run/clients.py")

        def has_clients():
            return "cmd=wait" in primary.run(f"{ASK} web CLIENT LIST USER web")

        for _ in range(2):
            until(has_clients, "the producer does not reach the primary")
            answer = primary.run(COMMAND, payload(hand_over_caches, primary.address, ["web"]))
            assert json.loads(answer) == {"answer": None}
            primary = await_primary(members)
        until(has_clients, "the producer does not come back")
        first.run("touch /run/end")
        until(lambda: bool(first.log("clients")), "the clients do not end")
        met, left = json.loads(first.log("clients")), primary.run(f"{ASK} web LRANGE tasks 0 -1").split()
        assert met["errors"] == []
        assert sorted(met["accepted"]) == sorted(met["taken"] + left)

        # A primary without replicas refuses writes. Its connections end long before those of a silent primary.
        first.run("rm /run/end")
        first.start("clients", "python3 /run/clients.py")
        until(has_clients, "the producer does not reach the primary")
        for replica in set(members) - {primary}:
            kill(replica, "sentinel", "valkey")
        until(lambda: not has_clients(), "the proxy keeps the connections", 20)


def test_a_queue_is_stalled_only_while_no_task_leaves_it(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", (*servers.COMPONENTS, "valkey"))
    with servers.containers(root, servers.designed_site(tmp_path, "a")) as started:
        only = started["a"]
        only.run(f"mkdir -p /run/valkey-web; touch {ONLY_SERVER}")
        start_valkey(only)
        before = """
            EVAL "for number = 1, 3000 do server.call('SET', number, 1) end" 0
            LPUSH mail '{"delivery_tag":1}'
            LPUSH queue:songs a b
            RPUSH rq:queue:grows a b
            RPUSH rq:queue:grows:intermediate a
            RPUSH rq:queue:long a b c
            RPUSH rq:queue:emptied a
            RPUSH "rq:queue:\\xff" a
            ZADD arq:queue 1 runs 99999999999999 later
            SET arq:in-progress:runs 1
            ZADD huey.redis.moves 0 a 0 b
            SELECT 3
            ZADD huey.redis.shop 0 a
            ZADD arq:queue 1 runs 2 starts 3 waits
            SET arq:in-progress:runs 1
        """
        between = """SELECT 0
            RPUSH rq:queue:grows c
            LPOP rq:queue:long
            RPUSH rq:queue:long d e f
            LPOP rq:queue:emptied
            ZPOPMIN huey.redis.moves
            ZADD huey.redis.moves 0 c 0 d
            SELECT 3
            SET arq:in-progress:starts 1
            ZADD arq:queue 4 comes"""
        only.run(f"{ASK} web", before.encode())
        only.write("/run/looks.py", LOOKS)
        assert dict(map(str.split, only.run("python3 /run/looks.py", between.encode()).splitlines())) == {
            **dict.fromkeys(("mail", "rq:queue:grows", "huey.redis.shop", ascii("rq:queue:\udcff")), "500"),
            **dict.fromkeys(("rq:queue:long", "huey.redis.moves", "arq:queue"), "0"),
        }
        only.start("guard", f"{GUARD} web")
        line = 'colonnade_queue_tasks{app="web",db="0",queue="rq:queue:long"} 5'
        until(lambda: only.succeeds(f"grep -qF '{line}' /var/lib/colonnade-metrics/queues-web.prom"), "no metrics")
