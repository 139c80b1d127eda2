"""Services beside the app, by the name of their image: the site replaces some, and has no place for others."""

from __future__ import annotations

import re

from colonnade.components.shared.postgres.extensions import OTHER_NAMES, STATISTICS, extensions
from colonnade.init import questions
from colonnade.init.found_app import FoundApp

ROLES = {
    "tool": r"mailhog|mailpit|maildev|mailcatcher|smtp4dev|adminer|pgadmin|pgweb|phpmyadmin|redisinsight|-commander"
    r"|mongo-express|localstack|selenium|watchtower|exporter|backup",
    "postgres": r"postgres(?!t)|postgis|timescale|pgbouncer|pgvector|pgautoupgrade",
    "cache": r"redis|valkey|keydb|dragonfly",
    "proxy": r"(?:^|[/_])(?:nginx|traefik|caddy|haproxy|certbot|letsencrypt)[^/]*$",
    "database": r"mysql|mariadb|percona|mongo|mssql|oracle|cockroach|jawsdb|cleardb",
    "store": r"clickhouse|elasticsearch|opensearch|meilisearch|typesense|solr|rabbitmq|kafka|zookeeper|nats|minio"
    r"|memcache|cassandra|scylla|couchdb|neo4j|influxdb|qdrant|keycloak|grafana/|prom/|mosquitto|ollama",
}
REPLACED = {
    "postgres": "the site's PostgreSQL",
    "cache": "the site's Valkey",
    "proxy": "the site's load balancers and web servers",
}


def role_of(image: str) -> str | None:
    """Returns an image's role, or None if it can be an app. The tag does not count: `shop:postgres` is no database."""
    name = re.sub(r"(:[^/]*)?(@.*)?$", "", image.lower(), count=1)
    return next((role for role, pattern in ROLES.items() if re.search(pattern, name)), None)


def add_service(app: FoundApp, name: str, image: str, source: str) -> None:
    """Records a service of the project as replaced by the site, as a tool, or as an open question."""
    role = app.hosts[name] = role_of(image) or "app"
    entry = app.account.declare("database" if role in ("postgres", "database") else "service", name, source)
    if role in REPLACED:
        entry.leave_out(f"replaced by {REPLACED[role]}")
    elif role == "tool":
        entry.leave_out(f"{image} is a tool beside the app")
    elif role == "database" and re.search("mysql|mariadb|percona|jawsdb|cleardb", image):
        entry.ask(questions.MYSQL)
    else:
        entry.ask(questions.SERVICE)
    if extension := re.search("postgis|timescale|pgvector", image):
        add_extension(app, extension[0], source)


def add_extension(app: FoundApp, name: str, source: str, is_created: bool = True) -> None:
    """Accounts for an extension of PostgreSQL. `is_created` says that the app creates it itself."""
    name = OTHER_NAMES.get(name, name)
    entry = app.account.declare("extension", name, source)
    if name not in extensions():
        entry.leave_out("Debian has no package of it for this PostgreSQL")
        app.remarks.append(f"Debian has no package of the extension {name} ({source})")
    elif is_created and extensions()[name].needs_no_key:
        entry.leave_out("PostgreSQL trusts it, so the app's migration can create it")
    elif name == STATISTICS:
        entry.leave_out("every site has it")
    else:
        app.database["extensions"] = sorted({*app.database.get("extensions", ()), name})
        entry.use("database.extensions")
    if name == "timescaledb":
        app.remarks.append("Debian's timescaledb lacks compression, jobs and continuous aggregates")


def add_session_feature(app: FoundApp, name: str, source: str) -> None:
    """Accounts for a feature that needs a database session of its own, for locks or LISTEN."""
    app.account.declare("database", name, source).use("database.pool")


def add_pooler_setting(app: FoundApp, name: str, source: str) -> None:
    """Accounts for a setting that only a project behind a transaction pool has. Call it after all session features."""
    if not app.account.used_for("database.pool"):
        app.database["pool"] = "transaction"
        app.account.declare("setting", name, source).use("database.pool")
