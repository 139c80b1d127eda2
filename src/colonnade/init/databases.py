"""Evidence that an app can use the site's PostgreSQL: a driver, a way to the server, and tables."""

from __future__ import annotations

import re

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts, Texts, first_source
from colonnade.init.site_values import AFTER_SCHEME, PLACE
from colonnade.init.volumes import IN_FILE, ask_about_sqlite

DRIVER = re.compile(
    r"""(?i)postgre|pgsql|jackc/pgx|lib/pq|["']pg(-promise)?["']|doctrine/(dbal|orm)|laravel/framework|prisma"""
    r"|psycopg|asyncpg|pg8000|aiopg"
)
IN_FILES = re.compile(r"(?i)sqlite|libsql|\b(b?bolt(db)?|badger|(level|rocks|duck|low|ne|tiny|re)db|sled|h2database)\b")
OPENS_FILE = re.compile(r"""sqlite3?\.connect\((?!["']:memory)|["'](node|bun):sqlite|["']sqlite(\+\w+)?:(///|\w)""")
URL = re.compile(r"\bDATABASE_URL\b")
OF_OWNER = re.compile(r"(?i)\b(ALTER|DROP) EXTENSION\b(?! IF EXISTS)|\bALTER SYSTEM\b|\bCREATE (ROLE|EVENT TRIGGER)\b")
JDBC = re.compile(r"\bDATABASE_URL\b.*jdbc:")
JDBC_URL = f"jdbc:postgresql://{PLACE}?user=${{DATABASE_USER}}&password=${{DATABASE_PASSWORD}}"
SHORT_SCHEME = re.compile(r"""replace\(["']://["'], *["']ql://|"postgres" *=> *(Ok\(|Self::)""")
"""Code that takes `postgres://` alone."""
SHORT_URL = f"postgres://{AFTER_SCHEME}"
REPLICA_URL = re.compile(r"\bDATABASE_REPLICA_URL\b")
WANTS_TLS = re.compile(r"(?m)^(require|\s)\s*github\.com/lib/pq v|\bPGSSLMODE\b")
"""Go's lib/pq requires it by default. On the site it begins at the proxy on the app's own server."""
CREATES = re.compile(r"""["'`]CREATE DATABASE |\bcreate_database\(|SQLALCHEMY_BINDS""")
OTHER_SERVER = re.compile(r"(?i)mysql|mariadb|mongo|sqlalchemy|peewee|sqlmodel|tortoise")


def ask_about_database(app: FoundApp, texts: ProjectTexts, manifests: Texts) -> None:
    if creator := first_source(CREATES, texts.served):
        question = "an app has one, and may not create others. Does it need a second? Then run that elsewhere"
        app.account.declare("database", "beside the app's own", creator).ask(question, Risk.FAILURE)
    if migration := first_source(OF_OWNER, texts.schema):
        question = "it changes an extension or a role, which takes the superuser. Can psql --admin run that step?"
        app.account.declare("build step", "rights of the migration", migration).ask(question, Risk.FAILURE)
    if reader := first_source(REPLICA_URL, texts.served):
        question = "the site sets it, and replicas lag and refuse writes. Does the app only read there?"
        app.account.declare("variable", "DATABASE_REPLICA_URL", reader).ask(question)
    # Django's settings for the site name the database, and bring their driver.
    if app.framework != "Django":
        _ask_about_connection(app, texts, manifests)


def _ask_about_connection(app: FoundApp, texts: ProjectTexts, manifests: Texts) -> None:
    driver = first_source(DRIVER, manifests) or first_source(re.compile("pdo_pgsql"), texts.deployment)
    # Rails reads the variable themselves.
    is_connected = "${DATABASE_" in str(app.env) or first_source(URL, texts.code) or "Gemfile" in str(driver)
    in_file = first_source(IN_FILES, manifests) or (None if is_connected else first_source(OPENS_FILE, texts.code))
    is_file_asked = any(entry.detail.startswith(IN_FILE) for entry in app.account.questions)
    if in_file and not (driver and is_connected) and not is_file_asked:
        ask_about_sqlite(app.account.declare("database", "in a file", in_file))
    if not driver and (
        source := first_source(OTHER_SERVER, manifests) or (is_connected and next(iter(manifests), None))
    ):
        question = "it names no driver for PostgreSQL, the site's only database. Can the app use it? Then add one"
        app.account.declare("database", "driver", source).ask(question, Risk.FAILURE)
    if "PGSSLMODE" not in app.env and (client := first_source(WANTS_TLS, manifests | texts.served)):
        app.put(app.account.declare("setting", "TLS to PostgreSQL", client), "env.PGSSLMODE", "disable")
    forms = {JDBC_URL: first_source(JDBC, texts.instructions), SHORT_URL: first_source(SHORT_SCHEME, texts.code)}
    for url, example in forms.items():
        if example and "DATABASE_URL" not in app.env:
            app.put(app.account.declare("variable", "DATABASE_URL", example), "env.DATABASE_URL", url)
    source = driver or (first_source(DRIVER, texts.instructions) if app.image else None)
    if source and not is_connected and not in_file:
        question = "the code does not name DATABASE_URL. How does the app learn of its database? Add that to env"
        app.account.declare("database", "connection", source).ask(question, Risk.FAILURE)
    is_asked = any(entry.name.startswith("migration") for entry in app.account.entries)
    if source and "migrate" not in app.keys and not is_asked:
        app.account.declare("build step", "migrations", source).ask(shared_questions.MIGRATIONS, Risk.FAILURE)
