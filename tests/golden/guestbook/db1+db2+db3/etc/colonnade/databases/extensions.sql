-- managed by colonnade: change colonnade.toml and apply, not this file
-- Creates extensions in the current database, and lets its owner use them.
-- :'extensions' is a JSON object with the schema of each, in the order in which they are created.

-- The owner can set these for the database, and they would hold for the superuser too.
SET ROLE NONE;
SET search_path = pg_catalog;
SET default_transaction_read_only = off;
SET statement_timeout = 0;
SET client_min_messages = warning;

SELECT datdba::regrole AS app FROM pg_database
WHERE datname = current_database() \gset

-- With CASCADE, an extension that has a schema of its own ignores the one that is named.
SELECT
    CASE
        WHEN to_regnamespace(quote_ident(value)) IS NULL
            THEN format('CREATE SCHEMA IF NOT EXISTS %I AUTHORIZATION %s', value, :'app')
    END AS create_schema,
    format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I CASCADE', key, value) AS create_extension
FROM json_each_text(:'extensions')
WHERE key NOT IN (SELECT pg_extension.extname FROM pg_extension) \gexec

-- Schemas that an extension is in or has made, such as topology and cron.
SELECT format('GRANT USAGE ON SCHEMA %s TO %s', pg_namespace.oid::regnamespace, :'app')
FROM pg_namespace, pg_extension
WHERE
    :'extensions'::jsonb ? pg_extension.extname
    AND NOT has_schema_privilege(:'app'::regrole, pg_namespace.oid, 'USAGE')
    AND (pg_namespace.oid = pg_extension.extnamespace OR pg_namespace.oid IN (
        SELECT pg_depend.objid FROM pg_depend
        WHERE pg_depend.classid = 'pg_namespace'::regclass AND pg_depend.refobjid = pg_extension.oid
    ))
\gexec

-- Tables for their users' rows, such as spatial_ref_sys. Never TRIGGER: the superuser writes to them too.
-- pg_cron and TimescaleDB act on their rows with more rights than the app has, and have functions that write them.
SELECT
    format(
        'GRANT %s ON %s TO %s',
        CASE pg_class.relkind WHEN 'S' THEN 'USAGE, SELECT, UPDATE' ELSE 'SELECT, INSERT, UPDATE, DELETE' END,
        pg_class.oid::regclass,
        :'app'
    )
FROM pg_extension
INNER JOIN pg_class ON pg_class.oid = any(pg_extension.extconfig)
WHERE :'extensions'::jsonb ? pg_extension.extname AND pg_extension.extname NOT IN ('pg_cron', 'timescaledb') \gexec

-- Wrappers of other databases, not those that read the server's files.
SELECT format('GRANT USAGE ON FOREIGN DATA WRAPPER %I TO %s', fdwname, :'app')
FROM pg_foreign_data_wrapper
WHERE :'extensions'::jsonb ? fdwname AND fdwname IN ('postgres_fdw', 'mysql_fdw', 'tds_fdw') \gexec
