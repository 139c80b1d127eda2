"""Three real members of etcd on loopback, with colonnade's own programs. Two are lost, and join the survivor again."""

from __future__ import annotations

import json
import shlex
from base64 import b64encode

import pytest

from colonnade.components.etcd.hashes import TLS, compare_hashes, hashes_command, read_hashes
from colonnade.components.shared.programs import python_program
from colonnade.components.shared.programs import script as script_text
from colonnade.model.diagnostic import Answer
from colonnade.model.resources import ARCHIVES
from colonnade.model.scripts import shell_script
from colonnade.onhost.steps.new_etcd import make_new_cluster
from tests.lab.waiting import until
from tests.operations.recover.container import step_command

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
ADDRESSES = {"a": "127.0.0.11", "b": "127.0.0.12", "c": "127.0.0.13"}
URLS = {name: f"https://{address}:2379" for name, address in ADDRESSES.items()}
PEERS = {name: f"https://{address}:2380" for name, address in ADDRESSES.items()}
ASK = "/etc/colonnade/etcd/ask"
PROGRAMS = ("join", "forget_member", "before_stop")
AS_ETCD = "setpriv --reuid=etcd --regid=etcd --init-groups"


class Members:
    def __init__(self, server):
        self.server = server
        names = ",".join(f"IP:{address}" for address in (*ADDRESSES.values(), "127.0.0.1"))
        server.run(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=etcd -keyout /etc/key "
            f"-out /etc/crt -addext subjectAltName={names}; chmod 644 /etc/key; chown etcd /var/lib/etcd"
        )
        tls = "CA=/etc/crt CERTIFICATE=/etc/crt KEY=/etc/key"
        server.run(f"mkdir -p {TLS}; cd {TLS}; cp /etc/crt ca.crt; cp /etc/crt server.crt; cp /etc/key server.key")
        server.write(ASK, script_text("etcd", "ask.sh"))
        server.write("/etc/colonnade/etcd/settings", tls)
        for name in ADDRESSES:
            for archive, launcher in (python_program(f"/etc/{name}/{it}", f"etcd.{it}") for it in PROGRAMS):
                packed = b64encode(archive.data).decode()
                server.run(f"mkdir -p {ARCHIVES}; echo {packed} | base64 -d >{archive.path}")
                server.write(launcher.path, launcher.content)
            settings = {
                "server": name,
                "peer_url": PEERS[name],
                "client_url": URLS[name],
                "others": [url for other, url in URLS.items() if other != name],
                "initial_cluster": ",".join(f"{member}={url}" for member, url in PEERS.items()),
                **{"ca": "/etc/crt", "certificate": "/etc/crt", "key": "/etc/key"},
                "data": f"/var/lib/etcd/{name}",
                "has_database": "/tmp/has-database",
                "members_file": f"/tmp/{name}.env",
                "removed": "/left",
            }
            server.write(f"/etc/{name}/settings.json", json.dumps(settings))
            files = " ".join(
                f"ETCD_{side}CERT_FILE=/etc/crt ETCD_{side}KEY_FILE=/etc/key ETCD_{side}TRUSTED_CA_FILE=/etc/crt"
                for side in ("", "PEER_")
            )
            server.write(
                f"/etc/{name}/environment",
                f"ETCD_NAME={name} ETCD_DATA_DIR=/var/lib/etcd/{name} ETCD_LOG_LEVEL=warn {files} "
                f"ETCD_LISTEN_CLIENT_URLS={URLS[name]} ETCD_ADVERTISE_CLIENT_URLS={URLS[name]} "
                f"ETCD_LISTEN_PEER_URLS={PEERS[name]} ETCD_INITIAL_ADVERTISE_PEER_URLS={PEERS[name]}",
            )
            server.run(f"{AS_ETCD} /etc/{name}/join")
        for name in ADDRESSES:
            self.launch(name)
        for name in ADDRESSES:
            self.await_health(name)

    def launch(self, name, options=""):
        self.server.run(
            f"set -a; . /etc/{name}/environment; . /tmp/{name}.env; "
            f"{AS_ETCD} etcd {options} >>/tmp/{name}.log 2>&1 & echo $! >/tmp/{name}.pid"
        )

    def start(self, name):
        """Starts a member as its unit does. etcd adds no member within five seconds of the last one."""
        self.server.run(f"{AS_ETCD} /etc/{name}/join")
        self.launch(name)
        until(lambda: not self.server.attempt(f"{ASK} {URLS[name]} endpoint status")[0], f"{name} is silent", 90)
        # Less than the minute for which it would wait for another member.
        self.server.run(f"timeout 50 {AS_ETCD} /etc/{name}/join vote")
        self.await_health(name)

    def await_health(self, name):
        until(lambda: not self.server.attempt(f"{ASK} {URLS[name]} endpoint health")[0], f"{name} is unhealthy", 90)

    def is_running(self, name):
        return not self.server.attempt(f"kill -0 $(cat /tmp/{name}.pid)")[0]

    def stop(self, *names):
        for name in names:
            self.server.run(f"kill -HUP $(cat /tmp/{name}.pid)")
        until(lambda: not any(map(self.is_running, names)), "etcd still runs")

    def ask(self, name, words):
        return self.server.run(f"{ASK} {URLS[name]} {words}")

    def lose_all_but_a_follower(self):
        """Returns the survivor, and then the others. The survivor has applied a key that its log calls uncommitted."""
        survivor = next(name for name in ADDRESSES if self.ask(name, "endpoint status").split(", ")[4] == "false")
        others = [name for name in ADDRESSES if name != survivor]
        # Each commit now waits for the survivor, which so writes an entry before it learns of the entry's commit.
        leader = self.leader()
        self.stop(*(name for name in others if name != leader))
        for key in ("/service/shop/leader old", "/service/shop/sync old", "/last write"):
            self.ask(survivor, f"put {key}")
        # etcd writes its database every 100 ms.
        self.server.run("sleep 1")
        self.stop(survivor, leader)
        return survivor, *others

    def new_cluster_script(self, name, *, fails=False):
        keys = shell_script(
            "operations/recover",
            "write-keys",
            ASK=ASK,
            PREFIX="/service/shop",
            CANDIDATE=name,
            SYSTEM_ID="7",
            CONFIG="{}",
        )
        cluster = {
            "ask": ASK,
            "data": f"/var/lib/etcd/{name}",
            "environment": f"/etc/{name}/environment",
            "member": f"{name}={PEERS[name]}",
            "write_keys": keys.replace("ask del --prefix", "false") if fails else keys,
        }
        return f"{AS_ETCD} sh -c {shlex.quote(step_command(make_new_cluster, cluster))}"

    def leader(self):
        return next(name for name in ADDRESSES if self.ask(name, "endpoint status").split(", ")[4] == "true")

    def hashes(self):
        return self.server.run(hashes_command(URLS))

    def keys(self, name):
        return self.ask(name, "get --prefix / --keys-only --consistency=s").split()


@pytest.fixture
def members(server):
    return Members(server)


def test_members_that_join_after_a_recovery_hold_the_data_of_the_survivor(members):
    for _ in range(2):
        survivor, blank, returning = members.lose_all_but_a_follower()
        members.server.run(f"rm -r /var/lib/etcd/{blank}")
        members.server.run(members.new_cluster_script(survivor))
        members.start(survivor)
        assert len(members.ask(survivor, "member list").splitlines()) == 1
        # A member that could not ask before its start learns at its first message that it was removed.
        members.launch(returning)
        until(lambda name=returning: not members.is_running(name), "the old member still runs")
        members.start(blank)
        members.start(returning)
        assert compare_hashes(members.hashes()).groups == (("a", "b", "c"),)
        for name in ADDRESSES:
            assert members.keys(name) == [
                "/last",
                *(f"/service/shop/{k}" for k in ("config", "failsafe", "initialize")),
            ]
            assert len(members.ask(name, "member list").splitlines()) == 3


def test_a_new_cluster_that_was_interrupted_serves_no_old_key(members):
    survivor, *_ = members.lose_all_but_a_follower()
    script = members.new_cluster_script(survivor)
    before = members.server.run(f"cat /var/lib/etcd/{survivor}/member/*/* | md5sum")
    assert members.server.attempt(members.new_cluster_script(survivor, fails=True))[0]
    assert members.server.run(f"cat /var/lib/etcd/{survivor}/member/*/* | md5sum") == before
    for _ in range(2):
        members.server.run(script)
    members.start(survivor)
    assert "/service/shop/leader" not in members.keys(survivor)


def test_doctor_finds_the_member_that_force_new_cluster_alone_leaves_divergent_and_a_new_join_repairs_it(members):
    def problems():
        answer = Answer(0, members.hashes())
        return {name: problem.text for name in ADDRESSES for problem in read_hashes(name, ADDRESSES, answer)}

    assert problems() == {}
    survivor, *others = members.lose_all_but_a_follower()
    members.launch(survivor, "--force-new-cluster")
    members.await_health(survivor)
    for name in others:
        members.start(name)
    assert list(problems()) == [survivor]
    assert f"other data on {survivor} than on {others[0]} and {others[1]}" in problems()[survivor]
    # Compaction drops the old revisions, and hides nothing.
    revision = json.loads(members.ask(others[0], "put /more 1 -w json"))["header"]["revision"]
    members.ask(others[0], f"compact --physical {revision}")
    assert list(problems()) == [survivor]

    members.stop(survivor)
    assert "cannot be compared" in problems()[survivor]
    members.server.run(f"mv /var/lib/etcd/{survivor} /var/lib/etcd/{survivor}.removed")
    members.start(survivor)
    assert problems() == {}


def test_a_leader_hands_over_a_removed_member_stays_out_and_a_blank_member_returns_as_a_learner(members):
    server, old = members.server, members.leader()
    blank, removed = (name for name in ADDRESSES if name != old)
    for command in (f"/etc/{old}/before_stop", f"MAINPID=1 /etc/{blank}/before_stop"):
        server.run(command)
        assert members.leader() == old
    assert f"{URLS[blank]} is the leader now" == server.run(f"MAINPID=1 /etc/{old}/before_stop")
    assert members.leader() == blank

    members.stop(blank)
    server.run(f"rm -r /var/lib/etcd/{blank}")
    # etcd removes no member within five seconds of a connection. systemd repeats the program too.
    until(lambda: not server.attempt(f"{AS_ETCD} /etc/{blank}/join")[0], "it does not join", 60)
    assert f"unstarted, , {PEERS[blank]}, , true" in members.ask(old, "member list")
    members.start(blank)
    assert "true" not in members.ask(old, "member list")

    for _ in range(2):
        server.run(f"/etc/{old}/forget_member {removed} {PEERS[removed]}")
    assert len(members.ask(old, "member list").splitlines()) == 2
    until(lambda: not members.is_running(removed), "the removed member still runs")
    assert "does not join it again" in server.attempt(f"{AS_ETCD} /etc/{removed}/join")[2]

    members.stop(blank)
    server.run(f"touch /tmp/has-database; {AS_ETCD} /etc/{blank}/join; rm -r /var/lib/etcd/{blank}")
    status, _, errors = server.attempt(f"{AS_ETCD} /etc/{blank}/join")
    assert status == 1 and "colonnade recover" in errors
