"""An app that lacks nothing. Each other file of this folder adds one fault to it."""

import os
import secrets
from pathlib import Path

import psycopg
import redis
from flask import Flask, redirect, request

app = Flask(__name__, static_folder=None)
cache = redis.Redis.from_url(os.environ["REDIS_URL"])


def query(text, *values):
    with psycopg.connect(os.environ["DATABASE_URL"]) as database:
        return database.execute(text, values).fetchall()


@app.get("/")
def home():
    notes = "".join(f"<p>{text}</p>" for (text,) in query("select text from notes"))
    links = "".join(f'<a href="https://{request.host}{path}">{path}</a>' for path in ("/me", "/page"))
    return f'<link rel="stylesheet" href="/static/site.css">{links}{notes}'


@app.get("/healthz")
def health():
    return "ok"


@app.get("/page")
def page():
    return f"worker {os.environ['COLONNADE_WORKER']}"


@app.post("/login")
def login():
    if request.origin != f"https://{request.host}":
        return "a foreign origin", 403
    response, token = redirect(f"https://{request.host}/me"), secrets.token_hex()
    cache.set(f"session:{token}", "admin")
    response.set_cookie("session", token, secure=True)
    return response


@app.get("/me")
def me():
    return "Hello, admin" if cache.get(f"session:{request.cookies.get('session')}") else "Log in"


@app.post("/upload")
def upload():
    request.files["file"].save(Path("media", "picture.png"))
    cache.lpush("queue:default", "a picture")
    return "stored"
