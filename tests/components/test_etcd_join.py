"""What a member of etcd does before it starts."""

import pytest

from colonnade.onhost.programs.etcd.crashes import blames_data, cannot_follow
from colonnade.onhost.programs.etcd.join import Cluster, choose_start
from colonnade.onhost.programs.etcd.membership import Member

WITHOUT_IT = Cluster("url", [], None)
ADDED, STARTED = (Cluster("url", [], Member("1", "", "peer", has_started, False)) for has_started in (False, True))


@pytest.mark.parametrize(
    ("cluster", "has_data", "has_database", "start"),
    [
        (None, False, False, "as it is"),
        (None, True, True, "as it is"),
        (None, False, True, "refuse"),
        (STARTED, True, True, "as it is"),
        (WITHOUT_IT, True, True, "replace data"),
        (STARTED, False, True, "replace member"),
        (ADDED, False, False, "join"),
        (WITHOUT_IT, False, True, "join"),
    ],
)
def test_the_start_follows_from_the_cluster_and_the_disk(cluster, has_data, has_database, start):
    assert choose_start(cluster, has_data=has_data, has_database=has_database) == start


@pytest.mark.parametrize(
    ("cluster", "start"), [(None, "as it is"), (STARTED, "replace member"), (WITHOUT_IT, "replace data")]
)
def test_bad_data_is_given_up_only_while_the_others_have_a_quorum(cluster, start):
    assert choose_start(cluster, has_data=True, has_database=True, is_bad=True) == start


def fatal(error):
    return f'{{"level":"fatal","caller":"etcdmain/etcd.go:204","msg":"discovery failed","error":"{error}"}}\n'


WARNING = '{"level":"warn","msg":"ignored file in WAL directory"}\n'


@pytest.mark.parametrize(
    ("output", "verdict"),
    [
        (fatal("walpb: crc mismatch"), True),
        (fatal("member 8e9e05c52164694d has already been bootstrapped"), True),
        ('{"level":"panic","msg":"failed to open database","error":"invalid database"}', True),
        ('{"level":"panic","msg":"failed to recover v3 backend from snapshot"}', True),
        ("panic: tocommit(9) is out of range [lastIndex(8)]. Was the raft log corrupted, truncated, or lost?", True),
        ("panic: assertion failed: Page expected to be: 17\n\ngo.etcd.io/bbolt._assert(...)", True),
        ("fatal error: fault\n[signal SIGBUS: bus error]\n\ngo.etcd.io/bbolt.(*page).fastCheck()", True),
        ('{"level":"warn","error":"the member has been permanently removed from the cluster"}', True),
        (fatal("listen tcp 203.0.113.9:2380: bind: cannot assign requested address"), False),
        (fatal("listen tcp 127.0.0.1:2379: bind: address already in use"), False),
        (fatal("open /etc/colonnade/tls/etcd/server.crt: no such file or directory"), False),
        ('{"level":"fatal","msg":"failed to open WAL","error":"read-only file system"}', False),
        ('{"level":"fatal","msg":"failed to open WAL","error":"fileutil: file already locked"}', False),
        ("fatal error: runtime: out of memory\n\ngo.etcd.io/bbolt.(*DB).mmap()", False),
        ('{"level":"warn","msg":"failed to verify flags"}', False),
        ("", False),
    ],
)
def test_only_etcds_last_words_are_evidence_of_bad_data(output, verdict):
    assert blames_data(WARNING + output) == verdict


def test_a_hang_counts_only_if_the_member_has_heard_a_leader():
    leader, ready = "raft.node: 1a elected leader 2b at term 4\n", "ready to serve client requests\n"
    assert cannot_follow(leader)
    assert not cannot_follow(leader + ready) and not cannot_follow("1a is starting a new election at term 3\n")
