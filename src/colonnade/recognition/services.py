"""Services beside the app, by the name of their image: the site replaces some, and has no place for others."""

from __future__ import annotations

import re

from colonnade.recognition.account import Risk
from colonnade.recognition.found_app import FoundApp

ROLES = {
    "tool": r"mailhog|mailpit|maildev|mailcatcher|smtp4dev|adminer|pgadmin|pgweb|phpmyadmin|redisinsight|-commander"
    r"|mongo-express|selenium|watchtower|exporter|backup",
    "postgres": r"postgres(?!t)|postgis|timescale|pgbouncer|pgvector|pgautoupgrade",
    "cache": r"redis|valkey|keydb|dragonfly",
    "proxy": r"(?:^|/)(?:nginx|traefik|caddy|haproxy|certbot|letsencrypt)[^/]*$",
    "database": r"mysql|mariadb|percona|mongo|mssql|oracle|cockroach|jawsdb|cleardb",
    "store": r"clickhouse|elasticsearch|opensearch|meilisearch|typesense|solr|rabbitmq|kafka|zookeeper|nats|minio"
    r"|memcache|cassandra|scylla|couchdb|neo4j|influxdb|qdrant",
}
REPLACED = {
    "postgres": "the site's PostgreSQL",
    "cache": "the site's Valkey",
    "proxy": "the site's load balancers and web servers",
}
ELSEWHERE = "run it elsewhere, name its address in env, and open its port in [firewall] egress"


def role_of(image: str) -> str | None:
    """None for an image that can be an app. The tag does not count: `shop:postgres` is no database."""
    name = re.sub(r"(:[^/]*)?(@.*)?$", "", image.lower(), count=1)
    return next((role for role, pattern in ROLES.items() if re.search(pattern, name)), None)


def add_service(app: FoundApp, name: str, image: str, source: str) -> None:
    role = app.hosts[name] = role_of(image) or "app"
    entry = app.account.declare("database" if role in ("postgres", "database") else "service", name, source)
    if role in REPLACED:
        entry.leave_out(f"replaced by {REPLACED[role]}")
    elif role == "tool":
        entry.leave_out(f"{image} is a tool beside the app")
    elif role == "database":
        entry.ask(f"it runs {image}, and the site has PostgreSQL. Can the data move there? If not, {ELSEWHERE}")
    elif role == "store":
        entry.ask(f"it runs {image}, which the site does not have. Does the app need it? Then {ELSEWHERE}")
    else:
        entry.ask(f"it runs {image}. Is it needed? An app of yours gets its own table in [apps]. Otherwise {ELSEWHERE}")
    entry.risk = Risk.FAILURE
    if extension := re.search("postgis|timescale|pgvector", image):
        add_extension(app, extension[0], source)


# Those of PostgreSQL 17 whose control file says `trusted = true`.
TRUSTED = re.compile(
    r"btree_gi(n|st)|citext|cube|dict_int|fuzzystrmatch|hstore|intarray|isn|lo|ltree|pg_trgm|pgcrypto|plpgsql|seg"
    r"|tablefunc|tcn|tsm_system_(rows|time)|unaccent|uuid-ossp"
)


def add_extension(app: FoundApp, name: str, source: str) -> None:
    entry = app.account.declare("extension", name, source)
    if TRUSTED.fullmatch(name):
        entry.leave_out("PostgreSQL trusts it, so the app's migration can create it")
    else:
        entry.ask(
            "an app can create only extensions that PostgreSQL trusts. Can it run without this one?", Risk.FAILURE
        )


def add_session_feature(app: FoundApp, name: str, source: str) -> None:
    question = (
        "it needs a database session of its own, for locks or LISTEN, and PgBouncer gives each transaction another "
        "connection. Can the app do without it, or lock by transaction?"
    )
    app.account.declare("database", name, source).ask(question, Risk.FAILURE)
