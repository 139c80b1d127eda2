"""Logins, tenants and tasks, written as the libraries' manuals have them."""

import os
import time
from urllib.request import urlopen

import psycopg
import redis
from celery import Celery
from celery.schedules import crontab
from flask import Flask, request, session

app = Flask(__name__)
app.secret_key = os.environ["SECRET_KEY"]
valkey = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
celery = Celery(broker=os.environ["REDIS_URL"])
celery.conf.beat_schedule = {"bill": {"task": "bill", "schedule": crontab()}}
TABLES = """
CREATE TABLE IF NOT EXISTS users (id serial PRIMARY KEY, name text);
CREATE TABLE IF NOT EXISTS notes (text text, at timestamptz DEFAULT now());
CREATE SCHEMA IF NOT EXISTS red;
CREATE SCHEMA IF NOT EXISTS blue;
CREATE TABLE IF NOT EXISTS red.invoices AS SELECT 'red' AS owner;
CREATE TABLE IF NOT EXISTS blue.invoices AS SELECT 'blue' AS owner"""


def connect():
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


def value_of(query, *values):
    with connect() as database:
        row = database.execute(query, values).fetchone()
    return row and row[0]


@celery.task(name="note")
def note(text):
    value_of("INSERT INTO notes (text) VALUES (%s) RETURNING 1", text)


@celery.task(name="bill")
def bill():
    note("billed")


@celery.task(name="export")
def export():
    note("export began")
    while not valkey.exists("exports may end"):
        time.sleep(1)
    note("export ended")


@app.get("/")
def front_page():
    return '<script src="/static/page.js"></script><p>one</p>'


@app.post("/users/<name>")
def sign_up(name):
    session["user"] = value_of("INSERT INTO users (name) VALUES (%s) RETURNING id", name)
    valkey.set(f"profile:{session['user']}", name, nx=True, ex=3600)
    return name


@app.get("/me")
def account():
    name = value_of("SELECT name FROM users WHERE id = %s", session["user"])
    return [name, valkey.get(f"profile:{session['user']}")]


@app.get("/invoices/<tenant>")
def invoices(tenant):
    with connect() as database:
        database.execute("SELECT set_config('search_path', %s, false)", [tenant])
        return database.execute("SELECT owner FROM invoices").fetchone()[0]


@app.post("/orders")
def order():
    """Passes the body to a private app, the database, the cache and a task."""
    text = request.get_data(as_text=True)
    note(text)
    valkey.set("last order", text)
    note.delay(text)
    with urlopen(os.environ["STOCK_PRIVATE_URL"], text.encode()) as answer:
        return answer.read()


@app.post("/exports")
def begin_export():
    return export.delay().id


@app.post("/exports/end")
def end_exports():
    return str(valkey.set("exports may end", 1))


if __name__ == "__main__":
    with connect() as migration:
        migration.execute(TABLES)
