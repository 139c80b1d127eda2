"""A standby of three takes over without its bucket, from a site that knows nothing of it and comes back."""

from __future__ import annotations

import os
import pty
import subprocess

import pytest

from colonnade.onhost.lib.standby_paths import FROZEN
from tests.lab.machines import on
from tests.lab.standby.pair import PRODUCTION, STANDBY, with_one_server
from tests.lab.waiting import until
from tests.operations.standby.pairs import THREE_SERVERS

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]
prepare = with_one_server


def replay_on(pair, visitor, server):
    """Writes, and ends the archive for this server once it has replayed that write."""
    visitor.write()
    rows = len(visitor.written)
    pair.sql(PRODUCTION, "SELECT pg_switch_wal()")
    count = "runuser -u postgres -- psql -AtqX -h /run/colonnade-follower -d web -c 'SELECT count(*) FROM keys'"
    until(lambda: int(on(pair.lab, server, count)) == rows, f"{server} does not get the write", 180)
    on(pair.lab, server, f"touch {FROZEN}")


def take_over_at_a_terminal(pair):
    """Answers yes to `take-over --lost`, and returns all that it prints. Without a bucket, the command must fail."""
    keyboard, terminal = pty.openpty()
    words = [pair.lab.command, "take-over", "--lost", "-e", STANDBY]
    try:
        os.write(keyboard, b"y\n")
        done = subprocess.run(
            words, cwd=pair.lab.spec.parent, stdin=terminal, capture_output=True, text=True, timeout=900
        )
    finally:
        os.close(keyboard)
        os.close(terminal)
    print(done.stderr, done.stdout)
    assert done.returncode
    return done.stderr + done.stdout


def test_the_member_with_most_commits_is_promoted_and_the_old_site_is_stopped_without_the_bucket(pair):
    pair.lab.spec.with_name("colonnade.standby.toml").write_text(THREE_SERVERS)
    pair.lab.lab("up")
    pair.run(STANDBY, "apply", "--yes")
    visitor = pair.visitor(PRODUCTION)
    for server in ("s1", "s3", "s2"):
        replay_on(pair, visitor, server)
    assert len(visitor.written) == 3
    pair.lab.lab("stop", "a")
    with pair.bucket.silent():
        assert "--lost --without-bucket" in pair.run(STANDBY, "take-over", "--lost", "--yes", check=False)
        said = take_over_at_a_terminal(pair)
        assert "that only the bucket has" in said and "Go on?" in said
        assert "s2 is the primary" in said and "colonnade deploy" in said and "serves:" not in said

        pair.lab.lab("start", "a")
        until(lambda: "patroni" in pair.running("a"), "the old site does not start without its bucket", 120)
        assert "has stopped on a" in pair.run(PRODUCTION, "stand-by", "--yes", check=False)
        assert "shop-b serves" in pair.run(PRODUCTION, "deploy", check=False)
    assert "has taken over" in pair.run(STANDBY, "take-over", "--yes")
    assert set(pair.visitor(STANDBY).get("/contents")["rows"]) == visitor.written.keys()
    assert not pair.running("a")
