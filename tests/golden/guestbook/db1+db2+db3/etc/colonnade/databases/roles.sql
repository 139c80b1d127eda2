-- managed by colonnade: change colonnade.toml and apply, not this file
\set ON_ERROR_STOP on
-- For the exporter: by peer alone, reads statistics and no table.
SELECT 'CREATE ROLE prometheus' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'prometheus') \gexec
ALTER ROLE prometheus LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL CONNECTION LIMIT 5;
ALTER ROLE prometheus SET statement_timeout = '5s';
GRANT pg_monitor TO prometheus;
-- Apps log in at PgBouncer, which shows PostgreSQL a certificate.
SELECT 'CREATE ROLE "web"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'web') \gexec
ALTER ROLE "web" LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL;
-- A transaction left open holds locks and a pooled connection; a web application has no use for one of a minute.
ALTER ROLE "web" SET idle_in_transaction_session_timeout = '60s';
SELECT 'CREATE DATABASE "web" OWNER "web"' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'web') \gexec
REVOKE ALL ON DATABASE "web" FROM PUBLIC;
CREATE EXTENSION IF NOT EXISTS pg_stat_statements;
\connect "web"
\set extensions '{"pg_stat_statements": "public"}'
\include /etc/colonnade/databases/extensions.sql
\connect postgres
COMMENT ON DATABASE postgres IS 'colonnade roles c87ef4aa56a19f83';
