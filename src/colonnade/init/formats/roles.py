"""What a service beside the app is for, by the name of its image."""

from __future__ import annotations

import re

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


def role_of(image: str) -> str | None:
    """Returns an image's role, or None if it can be an app. The tag does not count: `shop:postgres` is no database."""
    name = re.sub(r"(:[^/]*)?(@.*)?$", "", image.lower(), count=1)
    return next((role for role, pattern in ROLES.items() if re.search(pattern, name)), None)
