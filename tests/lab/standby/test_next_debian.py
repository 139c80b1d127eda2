"""Three servers on Debian 13 move to three on Debian 14. Each test goes on where the one before has ended."""

from __future__ import annotations

import shlex
import signal
import subprocess
from pathlib import Path

import pytest

from colonnade.components.pgbackrest.api import REHEARSAL_SOCKETS
from colonnade.onhost.lib.standby_paths import CONVERSION_DUMPS
from tests.lab.machines import on
from tests.lab.sql_access.clients import new_key, reading
from tests.lab.standby.pair import PRODUCTION, STANDBY
from tests.lab.waiting import until
from tests.operations.standby.pairs import THREE_SERVERS

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
OVERLAY = THREE_SERVERS + '[lab]\nsuites = { s1 = "forky", s2 = "forky", s3 = "forky" }\n'
NEW_DATABASE, HELD = "colonnade-rehearsal", "/run/conversion-is-held"
HOLD = (
    f"until ls {CONVERSION_DUMPS} 2>/dev/null | grep -q .; do sleep 0.2; done; "
    f"systemctl kill --signal=STOP {NEW_DATABASE} && touch {HELD}"
)
VERSION = "SELECT current_setting('server_version_num')::int / 10000"
CONTENTS = """
    SELECT md5(string_agg(products::text, ',' ORDER BY id)) FROM products;
    SELECT id FROM products ORDER BY embedding <-> '[17,3,1]' LIMIT 1;
    -- A follower's sequence is up to 32 values ahead.
    SELECT last_value >= 2000 FROM products_id_seq;
    SELECT count(*), (TABLE stale_count), lo_get(4711), current_setting('lock_timeout') FROM orders;
    SELECT has_column_privilege('auditor', 'products', 'name', 'SELECT');
    SELECT datlocprovider, datlocale, datcollversion = pg_database_collation_actual_version(oid), datacl
    FROM pg_database WHERE datname = 'web'
"""


def prepare(spec):
    reader = f'database.readers.bi = {{ ssh_key = "{new_key(spec.with_name("bi"))}", tables = ["keys"] }}\n'
    spec.write_text(spec.read_text() + reader)


def assert_has_all(visitor, kinds=("rows", "files", "cached")):
    contents = visitor.get("/contents")
    for kind in kinds:
        assert visitor.written.keys() <= set(contents[kind]), kind


def test_a_standby_on_the_next_debian_follows(pair):
    spec = pair.lab.spec
    spec.write_text(spec.read_text() + 'database.extensions = ["vector"]\n')
    spec.with_name("colonnade.standby.toml").write_text(OVERLAY)
    pair.lab.lab("up")
    pair.sql(PRODUCTION, Path(__file__).with_name("next_debian.sql").read_text())
    assert "follows shop" in pair.run(STANDBY, "apply", "--yes")
    assert on(pair.lab, "s1", "python3 -V") != on(pair.lab, "a", "python3 -V")


def test_a_takeover_needs_a_release_for_the_new_python_and_a_rehearsal(pair):
    assert "has no packages for Python" in pair.run(STANDBY, "take-over", "--rehearse", check=False)
    pair.run(PRODUCTION, "deploy")
    assert "have not been rehearsed" in pair.run(STANDBY, "take-over", "--yes", check=False)
    said = pair.run(STANDBY, "take-over", "--rehearse")
    assert "The conversion to PostgreSQL" in said and "answers on the copy" in said
    assert not on(pair.lab, "s1", f"ls -d {CONVERSION_DUMPS} {REHEARSAL_SOCKETS} 2>/dev/null || true")


def take_over_until_it_dumps(pair):
    """Returns the running command, and the server that converts. Its new database stands still."""
    servers = [server.name for server in pair.site(STANDBY).servers]
    for name in servers:
        on(pair.lab, name, f"rm -f {HELD}; systemd-run --quiet --collect --unit=hold sh -c {shlex.quote(HOLD)}")
    words = ["env", "--default-signal=INT", pair.lab.command, "take-over", "-e", STANDBY, "--yes"]
    command = subprocess.Popen(words, cwd=pair.lab.spec.parent, stderr=subprocess.PIPE, text=True)

    def converting():
        assert command.poll() is None, command.communicate()[1]
        return [name for name in servers if on(pair.lab, name, f"ls {HELD} 2>/dev/null || true")]

    until(converting, "no server dumps", 400)
    for name in servers:
        on(pair.lab, name, "systemctl stop hold || true")
    return command, converting()[0]


def test_an_interrupted_conversion_loses_nothing(pair):
    with pair.visitor(PRODUCTION).writing() as visitor:
        command, server = take_over_until_it_dumps(pair)
        command.send_signal(signal.SIGINT)
        on(pair.lab, server, f"systemctl kill --signal=CONT {NEW_DATABASE}")
        print(command.communicate()[1])
        assert command.returncode == 130
        assert "serves again" in pair.run(PRODUCTION, "take-over", "--yes")
        visitor.await_writes()
    assert_has_all(visitor)
    assert not on(pair.lab, server, f"ls -d {CONVERSION_DUMPS} 2>/dev/null || true")


def test_the_old_site_serves_again_after_a_failed_conversion(pair):
    with pair.visitor(PRODUCTION).writing() as visitor:
        command, server = take_over_until_it_dumps(pair)
        on(pair.lab, server, f"systemctl kill --signal=KILL {NEW_DATABASE}")
        print(said := command.communicate()[1])
        assert command.returncode and "serves again, and has lost nothing" in said
        visitor.await_writes()
    assert_has_all(visitor)


def test_the_takeover_converts_and_loses_no_write(pair):
    version, contents = int(pair.sql(PRODUCTION, VERSION)), pair.sql(PRODUCTION, CONTENTS)
    with pair.visitor(PRODUCTION).writing() as visitor:
        said = pair.run(STANDBY, "take-over", "--yes")
        visitor.await_writes()
    print(f"the pause was {visitor.longest_pause:.0f} s")
    assert "has the same rows" in said and "has taken over" in said and "run stand-by" not in said
    assert "maintenance page" in visitor.refusals
    assert_has_all(visitor)
    assert int(pair.sql(STANDBY, VERSION)) > version
    assert pair.sql(STANDBY, CONTENTS) == contents
    assert "full" in pair.run(STANDBY, "backup", "list")
    with reading(pair.lab, "bi", "s1", STANDBY) as reader:
        assert visitor.written.keys() <= set(reader.ask("TABLE keys").split())
        assert "permission denied" in reader.ask("TABLE products")
    servers = [server.name for server in pair.site(STANDBY).servers]
    until(lambda: pair.ticks(*servers), "the job does not run", 60)


def test_the_old_site_refuses_to_follow(pair):
    assert "cannot follow the PostgreSQL" in pair.run(PRODUCTION, "stand-by", "--yes", check=False)


def test_a_computer_that_has_never_seen_the_site_learns_its_version(pair):
    (pair.lab.state.with_name(STANDBY) / "facts.json").unlink()
    pair.await_status(STANDBY, "serving")


def test_the_new_site_survives_the_loss_of_its_primary(pair):
    primary = pair.status(STANDBY)["primary"]["patroni"]
    with pair.visitor(STANDBY).writing() as visitor:
        pair.lab.lab("stop", primary)
        visitor.await_writes(20)
    pair.lab.lab("start", primary)
    pair.await_status(STANDBY, "serving")
    assert_has_all(visitor)


def test_the_new_site_restores_a_backup(pair):
    contents, moment = pair.sql(STANDBY, CONTENTS), pair.sql(STANDBY, "SELECT clock_timestamp()")
    pair.sql(STANDBY, "DROP TABLE products CASCADE")
    pair.run(STANDBY, "restore", "--to", moment, "--yes")
    assert pair.sql(STANDBY, CONTENTS) == contents
    pair.visitor(STANDBY).get("/contents")
