"""The program that replaces a lost primary, as it is installed, with a small etcd of the test's own."""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import time
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from colonnade.components.patroni.journals import JOURNALS
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.drill.journal_events import event_text
from colonnade.model.resources import File
from colonnade.onhost.programs.patroni import failover
from colonnade.onhost.programs.patroni.failover import accepts, can_commit_nothing, voters_for
from tests.failover_model.etcd import SESSION, Etcd
from tests.sites import design_of, designed, example, install_program, with_options, without

SCOPE, VOTES = "/service/guestbook/", "/colonnade/guestbook/shut-out/"
PROGRAM = "/etc/colonnade/patroni/failover"


def install(server: str, folder: Path) -> Path:
    return install_program(designed("guestbook"), server, PROGRAM, folder)


class Member:
    """The program on one server, with this etcd and a folder of the test's."""

    def __init__(self, name: str, etcd: Etcd, folder: Path, *, follows: str | None, sees: frozenset[str] = frozenset()):
        self.folder = folder / name
        self.folder.mkdir()
        self.ran: list[str] = []
        self.sees = sees
        self.program = load(failover.__file__)
        install(name, self.folder)
        self.cluster = self.program.Cluster(json.loads((self.folder / "failover.json").read_text()))
        self.cluster.data = str(self.folder)
        self.cluster.answers = lambda *names: bool(self.sees & set(names))
        self.cluster.etcd.call = etcd.call
        replacements = {"FENCE": f"{self.folder}/fence", "SILENCE": 0.0, "VOTE": 0.05}
        # Its time passes only while it sleeps, however busy this computer is.
        slept: list[float] = []
        clock = SimpleNamespace(monotonic=lambda: sum(slept), sleep=slept.append, time=time.time)
        vars(self.program).update(replacements, output_of=self.run, time=clock)
        (self.folder / "postmaster.pid").touch()
        self.follow(follows)

    def follow(self, name: str | None) -> None:
        address = self.cluster.members.get(name)
        conninfo = f"primary_conninfo = 'dbname=postgres user=replicator host={address} port=5432'\n" if name else ""
        (self.folder / "postgresql.conf").write_text(conninfo)
        (self.folder / "standby.signal").touch() if name else (self.folder / "standby.signal").unlink(missing_ok=True)

    def run(self, *words: str, text: str = "", timeout: float) -> str:
        self.ran.append(" ".join((*words, text)))
        return ""

    @property
    def has_fence(self) -> bool:
        return (self.folder / "fence").exists()

    def replace_if_lost(self, primary: str) -> None:
        self.program.replace_if_lost(self.cluster, primary)

    def protect_readers(self) -> None:
        self.program.protect_readers(self.cluster)

    def review_fence_later(self) -> None:
        os.utime(self.folder / "fence", (0, 0))
        self.program.review_fence(self.cluster)


def load(path: str) -> ModuleType:
    """A module of its own for each server, since they differ in their constants here."""
    module = ModuleType("failover")
    module.__file__ = str(path)
    SourceFileLoader(module.__name__, str(path)).exec_module(module)
    return module


def events(output: str) -> list[str | None]:
    """What the report of a drill shows of these lines."""
    guards = next(journal for journal in JOURNALS if journal.name == "guards")
    return [event_text(guards, line) for line in output.splitlines()]


@pytest.fixture
def etcd() -> Etcd:
    etcd = Etcd()
    etcd.put(f"{SCOPE}leader", "db1")
    etcd.put(f"{SCOPE}sync", json.dumps({"leader": "db1", "sync_standby": "db2,db3", "quorum": 1}))
    return etcd


def leader(etcd: Etcd) -> str | None:
    return etcd.keys.get(f"{SCOPE}leader", (None, 0))[0]


def test_deletes_the_lease_when_every_replica_has_fenced_the_primary(etcd: Etcd, tmp_path: Path) -> None:
    first, second = (Member(name, etcd, tmp_path, follows="db1") for name in ("db2", "db3"))
    first.replace_if_lost("db1")
    assert leader(etcd) == "db1" and not etcd.revoked
    assert first.has_fence and "tcp sport 5432 drop" in first.ran[0]
    second.replace_if_lost("db1")
    # The whole session of its Patroni: with the key alone deleted, it would take itself for the leader when it returns.
    assert leader(etcd) is None and etcd.revoked == [SESSION]


def test_never_fences_a_primary_that_answers(etcd: Etcd, tmp_path: Path) -> None:
    member = Member("db2", etcd, tmp_path, follows="db1", sees=frozenset({"db1"}))
    vars(member.program)["SILENCE"] = 60.0
    member.replace_if_lost("db1")
    assert not member.has_fence and not member.ran


def test_one_replica_alone_never_deletes_the_lease(etcd: Etcd, tmp_path: Path) -> None:
    etcd.put(f"{SCOPE}sync", json.dumps({"leader": "db1", "sync_standby": "db2", "quorum": 0}))
    Member("db2", etcd, tmp_path, follows="db1").replace_if_lost("db1")
    assert leader(etcd) == "db1"


@pytest.mark.parametrize(
    "sync", ['{"leader": "db1", "sync_standby": null}', '{"leader": "db3", "sync_standby": "db1"}', ""]
)
def test_the_synchronous_replicas_must_be_known(etcd: Etcd, tmp_path: Path, sync: str) -> None:
    etcd.put(f"{SCOPE}sync", sync)
    for name in ("db2", "db3"):
        Member(name, etcd, tmp_path, follows="db1").replace_if_lost("db1")
    assert leader(etcd) == "db1"


def test_every_synchronous_replica_must_have_fenced_the_primary(etcd: Etcd, tmp_path: Path) -> None:
    etcd.put(f"{SCOPE}sync", json.dumps({"leader": "db1", "sync_standby": "db2,db3,db4", "quorum": 1}))
    for name in ("db2", "db3"):
        Member(name, etcd, tmp_path, follows="db1").replace_if_lost("db1")
    assert leader(etcd) == "db1"


def test_votes_against_an_earlier_term_do_not_count(etcd: Etcd, tmp_path: Path) -> None:
    Member("db2", etcd, tmp_path, follows="db1").replace_if_lost("db1")
    etcd.put(f"{SCOPE}leader", "db1")
    Member("db3", etcd, tmp_path, follows="db1").replace_if_lost("db1")
    assert leader(etcd) == "db1"


def test_withdraws_the_vote_before_it_removes_the_fence(etcd: Etcd, tmp_path: Path) -> None:
    member = Member("db2", etcd, tmp_path, follows="db1")
    member.replace_if_lost("db1")
    assert f"{VOTES}db2" in etcd.keys
    etcd.reachable = False
    with pytest.raises(OSError, match="no majority"):
        member.review_fence_later()
    assert member.has_fence
    etcd.reachable = True
    member.review_fence_later()
    assert not member.has_fence and f"{VOTES}db2" not in etcd.keys


def test_a_clock_that_is_set_back_keeps_no_fence(etcd: Etcd, tmp_path: Path) -> None:
    member = Member("db2", etcd, tmp_path, follows="db1")
    member.replace_if_lost("db1")
    in_an_hour = time.time() + 3600
    os.utime(member.folder / "fence", (in_an_hour, in_an_hour))
    member.program.review_fence(member.cluster)
    assert not member.has_fence and f"{VOTES}db2" not in etcd.keys


def test_a_check_does_not_wake_the_server() -> None:
    """PostgreSQL would start a process for each connection that it accepts."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        # The kernel completes a handshake after 0.2 s anyway: a busy computer may let that happen to one check.
        assert all(accepts(["127.0.0.1"], port) for _ in range(10))
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            for _ in range(5):
                server.accept()[0].close()
    assert not accepts(["127.0.0.1"], port)


def test_after_a_boot_no_vote_is_left(etcd: Etcd, tmp_path: Path) -> None:
    """The reboot has removed the fence. Patroni starts only when this has ended."""
    member = Member("db2", etcd, tmp_path, follows="db1")
    member.replace_if_lost("db1")
    etcd.reachable = False
    vars(member.program)["time"] = SimpleNamespace(sleep=lambda seconds: setattr(etcd, "reachable", True))
    member.program.withdraw_after_boot(member.cluster)
    assert etcd.reachable and f"{VOTES}db2" not in etcd.keys


def test_the_old_primary_stays_fenced_until_this_server_follows_the_new_one(etcd: Etcd, tmp_path: Path) -> None:
    first, second = (Member(name, etcd, tmp_path, follows="db1") for name in ("db2", "db3"))
    for member in (first, second):
        member.replace_if_lost("db1")
    etcd.put(f"{SCOPE}leader", "db2")
    second.review_fence_later()
    assert second.has_fence
    second.follow("db2")
    second.review_fence_later()
    assert not second.has_fence


def test_a_server_that_was_removed_from_the_site_stays_fenced_no_longer(etcd: Etcd, tmp_path: Path) -> None:
    """A new server may get its address."""
    member = Member("db2", etcd, tmp_path, follows="db1")
    member.replace_if_lost("db1")
    del member.cluster.members["db1"]
    member.review_fence_later()
    assert not member.has_fence


def test_a_primary_that_is_alone_fences_itself_until_it_knows_its_role(etcd: Etcd, tmp_path: Path) -> None:
    member = Member("db1", etcd, tmp_path, follows=None)
    member.protect_readers()
    assert not member.has_fence, "etcd answers: the others are lost"
    etcd.reachable = False
    member.sees = frozenset({"db3"})
    member.protect_readers()
    assert not member.has_fence, "another member answers: this server is not alone"
    member.sees = frozenset()
    member.protect_readers()
    assert member.has_fence and "tcp dport { 5432, 8008 } drop" in member.ran[-1]
    etcd.reachable = True
    etcd.put(f"{SCOPE}leader", "db2")
    member.review_fence_later()
    assert member.has_fence, "another server is the leader"
    member.follow("db2")
    member.review_fence_later()
    assert not member.has_fence


def test_nftables_accepts_the_layout_of_the_rules(etcd: Etcd, tmp_path: Path) -> None:
    """If nft refuses the rules, there is no fence."""
    member = Member("db2", etcd, tmp_path, follows="db1")
    member.replace_if_lost("db1")
    assert re.search(r"\{\nset refused \{.*; \}\nchain input \{.*; \}\nchain output \{.*; \}\n\}\n$", member.ran[0])


def test_the_report_of_a_drill_shows_each_step(etcd: Etcd, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for name in ("db2", "db3"):
        Member(name, etcd, tmp_path, follows="db1").replace_if_lost("db1")
    etcd.reachable = False
    Member("db1", etcd, tmp_path, follows=None).protect_readers()
    steps = ["fences db1", "fences db1", "deletes the lease of db1", "fences itself"]
    assert events(capsys.readouterr().out) == steps


@pytest.mark.parametrize(
    ("sync", "fenced_by", "safe"),
    [
        ({"leader": "db1", "sync_standby": "db2,db3"}, {"db2", "db3"}, True),
        ({"leader": "db1", "sync_standby": "db2"}, {"db2", "db3"}, True),
        ({"leader": "db1", "sync_standby": "db2,db3"}, {"db2"}, False),
        ({"leader": "db1", "sync_standby": "db2"}, {"db2"}, False),
        ({"leader": "db2", "sync_standby": "db1"}, {"db2", "db3"}, False),
        ({"leader": "db1", "sync_standby": None}, {"db2", "db3"}, False),
        ({}, {"db2", "db3"}, False),
    ],
)
def test_when_a_primary_can_commit_nothing(sync: dict[str, Any], fenced_by: set[str], safe: bool) -> None:
    assert can_commit_nothing("db1", sync, fenced_by) is safe


def test_only_votes_of_this_term_count() -> None:
    assert voters_for(12, {"db2": "12", "db3": "11"}) == {"db2"}


def test_runs_with_the_standard_library_alone(tmp_path: Path) -> None:
    """On a server whose PostgreSQL has no data yet: it reads its settings and reports what is missing."""
    program = install("db2", tmp_path)
    settings = json.loads((tmp_path / "failover.json").read_text())
    (tmp_path / "failover.json").write_text(json.dumps(settings | {"data": str(tmp_path)}))
    command = [sys.executable, "-IS", str(program)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout
        messages = [process.stdout.readline() for _ in range(2)]
        process.kill()
    assert all(message.startswith("<5>") and "postgresql.conf" in message for message in messages)


@pytest.mark.parametrize(
    ("options", "removed", "is_installed"),
    [
        (PatroniOptions(), (), True),
        (PatroniOptions(durability="sync"), (), True),
        (PatroniOptions(durability="none"), (), False),
        (PatroniOptions(fast_failover=False), (), False),
        (PatroniOptions(), ("db3",), False),
    ],
    ids=["default", "sync", "no durability", "turned off", "two database servers"],
)
def test_is_installed_where_it_is_safe(options: PatroniOptions, removed: tuple[str, ...], is_installed: bool) -> None:
    site = with_options(without(example("guestbook"), *removed), options)
    files = [file.path for _, file in design_of(site).servers["db1"].all(File)]
    assert (PROGRAM in files) is is_installed
    assert "/etc/colonnade/patroni/canary" in files


@pytest.mark.parametrize(("roles", "stays"), [(("replica", "replica"), False), (("replica", "primary"), True)])
def test_without_etcd_a_primary_opens_again_if_all_others_are_replicas(
    etcd: Etcd, tmp_path: Path, roles: tuple[str, ...], stays: bool
) -> None:
    primary, answers = Member("db1", etcd, tmp_path, follows=None), iter(roles)
    etcd.reachable = False
    primary.protect_readers()
    assert primary.has_fence
    primary.program.ask_patroni = lambda *_: {"role": next(answers)}
    primary.review_fence_later()
    assert primary.has_fence is stays


@pytest.mark.parametrize("key", [f"{SCOPE}leader", f"{SCOPE}sync", f"{VOTES}db2"])
def test_the_lease_stays_if_a_key_changes_between_the_decision_and_the_deletion(etcd, tmp_path, key, monkeypatch):
    """Such as a new synchronous replica, or a vote that has ended: commits could be confirmed again."""
    transact = etcd.transact
    changed = {f"{SCOPE}leader": "db1", f"{SCOPE}sync": '{"leader": "db1", "sync_standby": "db2,db3,db4"}'}

    def change_and_transact(text):
        etcd.put(key, changed.get(key, "0"))
        return transact(text)

    monkeypatch.setattr(etcd, "transact", change_and_transact)
    for name in ("db2", "db3"):
        Member(name, etcd, tmp_path, follows="db1").replace_if_lost("db1")
    assert leader(etcd) == "db1" and not etcd.revoked


@pytest.mark.parametrize(
    ("ports", "state", "answers"),
    [
        ({5432, 8008}, "unknown", True),
        # A PostgreSQL that starts listens before it recovers.
        ({5432, 8008}, "starting", True),
        ({8008}, "stopping", True),
        ({8008}, None, True),
        ({8008}, "restarting", True),
        *(({8008}, state, False) for state in ("unknown", "crashed", "stopped", "starting", "start failed")),
        (set(), None, False),
    ],
)
def test_a_primary_is_lost_too_if_its_patroni_has_lost_postgresql(ports, state, answers, tmp_path, monkeypatch):
    def ask_patroni(*_):
        if not state:
            raise TimeoutError
        return {"state": state}

    monkeypatch.setattr(failover, "accepts", lambda addresses, port: port in ports)
    monkeypatch.setattr(failover, "ask_patroni", ask_patroni)
    install("db2", tmp_path)
    assert failover.Cluster(json.loads((tmp_path / "failover.json").read_text())).answers("db1") == answers
