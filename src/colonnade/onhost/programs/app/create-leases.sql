-- noqa: disable=RF04
CREATE SCHEMA IF NOT EXISTS colonnade;
CREATE TABLE IF NOT EXISTS colonnade.leases (
    process text PRIMARY KEY,
    holder text NOT NULL DEFAULT '',
    server text NOT NULL DEFAULT '',
    renewals bigint NOT NULL DEFAULT 0,
    released_in text NOT NULL DEFAULT ''
);
INSERT INTO colonnade.leases (process) VALUES (%(process)s) ON CONFLICT DO NOTHING
