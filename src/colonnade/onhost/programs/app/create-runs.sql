-- noqa: disable=RF04
CREATE SCHEMA IF NOT EXISTS colonnade;
CREATE TABLE IF NOT EXISTS colonnade.runs (
    job text NOT NULL,
    point timestamptz NOT NULL,
    server text NOT NULL,
    token text NOT NULL,
    began timestamptz NOT NULL DEFAULT now(),
    alive timestamptz NOT NULL DEFAULT now(),
    ended timestamptz,
    status integer,
    PRIMARY KEY (job, point)
)
