# managed by colonnade: change colonnade.toml and apply, not this file
# What the exporter has no collector for.
pg_prepared_xacts:
  master: true
  query: >-
    SELECT database AS datname, extract(EPOCH FROM now() - min(prepared))::float AS oldest_seconds
    FROM pg_prepared_xacts GROUP BY database
  metrics:
    - datname: {usage: LABEL, description: Name of the database}
    - oldest_seconds: {usage: GAUGE, description: Age of the oldest prepared transaction}
