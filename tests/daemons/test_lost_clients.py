"""A real PostgreSQL, and clients whose server is lost while their sessions have answers on the way."""

import pytest

from colonnade.components.databases.session_watch import PROGRAM, resources
from colonnade.model.resources import File
from tests.daemons import servers
from tests.daemons.servers import AS_POSTGRES
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
LOST, HEALTHY, WITHOUT_PING = "203.0.113.21", "203.0.113.22", "203.0.113.23"
# It never reads.
CLIENT = """
import socket, struct, sys, time
address, query = sys.argv[1], f"SELECT pg_advisory_lock(pg_backend_pid()); {sys.argv[2]}\\0".encode()
startup = struct.pack(">I", 3 << 16) + b"user\\0postgres\\0\\0"
connection = socket.create_connection(("203.0.113.11", 5432), source_address=(address, 0))
connection.sendall(struct.pack(">I", 4 + len(startup)) + startup + b"Q" + struct.pack(">I", 4 + len(query)) + query)
time.sleep(600)
"""
TALKS = "DO $a$ BEGIN LOOP RAISE NOTICE $b$tick$b$; PERFORM pg_sleep(1); END LOOP; END $a$"
FLOODS = "SELECT repeat($$x$$, 100000) FROM generate_series(1, 10000)"
HOLDERS = "SELECT host(client_addr) FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory'"


def test_the_locks_of_a_lost_server_end_and_a_slow_reader_keeps_its_session(root, tmp_path):
    design = servers.designed_site(tmp_path, "abc")
    with servers.containers(root, design) as started:
        server, programs = started["a"], f"{AS_POSTGRES} /usr/lib/postgresql/17/bin"
        server.run(f"install -d -o postgres /run/postgresql /run/data; {programs}/initdb -N /run/data")
        server.run("echo host all all all trust >>/run/data/pg_hba.conf")
        server.run(f"{programs}/pg_ctl -D /run/data -l /run/data/log -o '-h {server.address}' start")
        server.run("echo 0 2147483647 >/proc/sys/net/ipv4/ping_group_range")
        server.run("nft 'add table ip cut; add chain ip cut input { type filter hook input priority 0; }'")
        server.run(f"nft add rule ip cut input ip daddr {WITHOUT_PING} ip protocol 1 drop")
        server.write("/run/client.py", CLIENT)
        for file in resources(design.layout):
            if isinstance(file, File):
                server.run(f"install -D /dev/stdin {file.path}", file.data)
        server.start("watch", f"{AS_POSTGRES} {PROGRAM}")
        for address in (HEALTHY, WITHOUT_PING, LOST):
            server.run(f"ip addr add {address} dev lo")
            for query in (TALKS, FLOODS):
                server.start("client", f"python3 /run/client.py {address} '{query}'")
        until(lambda: len(server.sql(HOLDERS).split()) == 6, "the clients take no locks")
        # By then the kernel's next question to a slow reader is more than 12 s away, and its third almost 3 minutes.
        until(lambda: "backoff:7" in server.run(f"ss -Htni dst {LOST}"), "the readers do not stall", 90)
        server.run(f"nft add rule ip cut input ip daddr {LOST} drop")
        until(lambda: LOST not in server.sql(HOLDERS), "the lost server keeps its locks", 90)
        assert sorted(server.sql(HOLDERS).split()) == [HEALTHY, HEALTHY, WITHOUT_PING, WITHOUT_PING]
        assert server.log("watch").count(f"ending the session of {LOST}:") == 2
