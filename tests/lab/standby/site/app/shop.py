"""A write leaves a row, an uploaded file and a key in Valkey. A job prints the scheduled time for which it runs."""

import hashlib
import json
import os
import sys
import time
from pathlib import Path

import psycopg
import valkey

VERSION = 1
MEDIA = Path("media")


def query(statement, *values):
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        cursor = connection.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


def write(key):
    (MEDIA / key).write_text(key)
    valkey.from_url(os.environ["VALKEY_URL"]).set(key, b"\0\r\n\xff", ex=86400)
    query("INSERT INTO keys VALUES (%s)", key)


def contents():
    cache = valkey.from_url(os.environ["VALKEY_URL"])
    keys = cache.keys("key-*")
    return {
        "rows": query("SELECT key FROM keys"),
        "files": [file.name for file in MEDIA.glob("key-*") if file.read_text() == file.name],
        "cached": [key.decode() for key, value in zip(keys, cache.mget(keys), strict=True) if value == b"\0\r\n\xff"],
        "expires": [cache.ttl(key) > 0 for key in keys[:1]],
        "migrations": len(query("SELECT at FROM migrations")),
    }


def app(environ, start_response):
    path, answer = environ["PATH_INFO"], {}
    if environ["REQUEST_METHOD"] == "POST":
        write(path[1:])
    elif path == "/contents":
        answer = contents()
    else:
        answer = {
            "version": VERSION,
            "server": os.environ["COLONNADE_SERVER"],
            "visitor": environ.get("HTTP_X_FORWARDED_FOR"),
            "headers": [name for name in environ if "COLONNADE" in name and name.startswith("HTTP_")],
            "secret": hashlib.sha256(os.environ["SECRET_KEY"].encode()).hexdigest(),
        }
    start_response("200 OK", [("Content-Type", "application/json")])
    return [json.dumps(answer).encode()]


if __name__ == "__main__":
    if sys.argv[1] == "migrate":
        query("CREATE TABLE IF NOT EXISTS keys (key text PRIMARY KEY)")
        query("CREATE TABLE IF NOT EXISTS migrations (at timestamptz)")
        query("CREATE TABLE IF NOT EXISTS versions (number integer)")
        # As Alembic does with a revision that it does not know.
        assert not query("SELECT number FROM versions WHERE number > %s", VERSION)
        query("INSERT INTO versions VALUES (%s)", VERSION)
        query("INSERT INTO migrations VALUES (now())")
    elif sys.argv[1] == "slow":
        print("slow began", flush=True)
        time.sleep(12)
        print("slow ended")
    elif sys.argv[1] == "tick":
        print("tick for", *query("SELECT extract(epoch FROM max(point))::bigint FROM colonnade.runs"))
    else:
        time.sleep(86400)
else:
    # A worker needs its database and its Valkey to start, also in a rehearsal.
    query("SELECT count(*) FROM keys")
    valkey.from_url(os.environ["VALKEY_URL"]).ping()
