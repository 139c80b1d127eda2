"""Runs in a container with PgBouncer.

proxy ADDRESS PORT PATH stands for the endpoints: a login takes 30 ms, and waits while /run/hold-logins exists
clients                 sends queries on eight connections until /run/stop exists, and prints their number and errors
later                   connects five times, and prints the answer to a query on each once /run/go exists
"""

import asyncio
import json
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path

import psycopg2


async def copy(reader, writer):
    with suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
    writer.close()


async def proxy(address, port, path):
    async def forward(connect, reader, writer):
        await asyncio.sleep(0.03)
        while Path("/run/hold-logins").exists():  # noqa: ASYNC110, ASYNC240
            await asyncio.sleep(0.02)
        answers, requests = await connect()
        await asyncio.gather(copy(reader, requests), copy(answers, writer))

    by_tcp = partial(forward, partial(asyncio.open_connection, address, 5432))
    by_socket = partial(forward, partial(asyncio.open_unix_connection, "/run/postgresql/.s.PGSQL.5432"))
    servers = [
        await asyncio.start_server(by_tcp, "127.0.0.2", int(port)),
        await asyncio.start_unix_server(by_socket, path),
    ]
    Path(path).chmod(0o666)  # noqa: ASYNC240
    await asyncio.gather(*(server.serve_forever() for server in servers))


def clients():
    backends, errors = set(), []

    def send(database):
        while not Path("/run/stop").exists():
            try:
                connection = psycopg2.connect(dbname=database)
                connection.autocommit = True
                cursor = connection.cursor()
                for _ in range(20):
                    cursor.execute("SELECT pg_backend_pid(), pg_sleep(0.03)")
                    backends.add(cursor.fetchone()[0])
                connection.close()
            except psycopg2.Error as error:
                errors.append(str(error))

    threads = [threading.Thread(target=send, args=[database]) for database in ("web", "web_replica") * 4]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(json.dumps({"backends": len(backends), "errors": sorted(set(errors))}))


def later():
    cursors = [psycopg2.connect(dbname="web").cursor() for _ in range(5)]
    Path("/run/connected").touch()
    while not Path("/run/go").exists():
        time.sleep(0.02)

    def ask(cursor):
        try:
            cursor.connection.autocommit = True
            cursor.execute("SELECT pg_backend_pid()")
            return str(cursor.fetchone()[0])
        except psycopg2.Error as error:
            return str(error)

    print(json.dumps(list(ThreadPoolExecutor(5).map(ask, cursors))))


if sys.argv[1] == "proxy":
    asyncio.run(proxy(*sys.argv[2:]))
elif sys.argv[1] == "later":
    later()
else:
    clients()
