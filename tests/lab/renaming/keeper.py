"""An app with one of each kind of data. Each POST adds a row, a file, a count in the cache and one in the session."""

import os
import uuid
from pathlib import Path

import psycopg
import valkey
from flask import Flask, session

app = Flask(__name__)
app.secret_key = os.environ["SECRET_KEY"]
cache = valkey.Valkey.from_url(os.environ["VALKEY_URL"])
media = Path("media")


def sql(*statements):
    with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
        return [connection.execute(statement) for statement in statements][-1].fetchone()[0]


@app.get("/")
def health():
    return "ok"


@app.post("/data")
def write():
    sql("CREATE TABLE IF NOT EXISTS notes (id serial)", "INSERT INTO notes DEFAULT VALUES RETURNING id")
    (media / uuid.uuid4().hex).write_text("a picture")
    cache.incr("count")
    session["count"] = session.get("count", 0) + 1
    return read()


@app.get("/data")
def read():
    return {
        "rows": sql("CREATE TABLE IF NOT EXISTS notes (id serial)", "SELECT count(*) FROM notes"),
        "files": sum(file.read_text() == "a picture" for file in media.glob("[0-9a-f]*")),
        "cache": int(cache.get("count") or 0),
        "session": session.get("count", 0),
        "token": os.environ["TOKEN"],
    }
