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
SELECT 'CREATE DATABASE "web" OWNER "web" TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE "en-US"' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'web') \gexec
REVOKE ALL ON DATABASE "web" FROM PUBLIC;
CREATE EXTENSION IF NOT EXISTS pg_stat_statements;
\connect "web"
\set extensions '{"pg_stat_statements": "public"}'
\include /etc/colonnade/databases/extensions.sql
\connect postgres
-- Cancels a migration that makes visitors wait. It reads no table, and cannot signal a superuser.
SELECT 'CREATE ROLE "migration-guard"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'migration-guard') \gexec
ALTER ROLE "migration-guard" LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL CONNECTION LIMIT 4;
GRANT pg_read_all_stats, pg_signal_backend TO "migration-guard";
ALTER ROLE "web" CONNECTION LIMIT 185;
-- PgBouncer sets it, and sessions have no such limit. A restored backup can bring the setting along.
ALTER ROLE "web" RESET idle_in_transaction_session_timeout;
-- Only PgBouncer's connections track these, by which `doctor` tells their statements from those of sessions.
ALTER ROLE "web" SET pg_stat_statements.track_utility = off;
ALTER ROLE "web" SET pg_stat_statements.track_planning = off;
ALTER ROLE "postgres" SET pg_stat_statements.track_utility = off;
ALTER ROLE "postgres" SET pg_stat_statements.track_planning = off;
GRANT SET ON PARAMETER pg_stat_statements.track_utility, pg_stat_statements.track_planning TO "web";
-- These roles have connections while their app has none left, and act as the app: for migrations and commands, and
-- for the leases and the records of jobs. PgBouncer's pools limit the connections of the latter.
SELECT 'CREATE ROLE "web-reserve" IN ROLE "web"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'web-reserve') \gexec
ALTER ROLE "web-reserve" LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL CONNECTION LIMIT 4;
ALTER ROLE "web-reserve" SET role = "web";
ALTER ROLE "web-reserve" SET pg_stat_statements.track_utility = off;
ALTER ROLE "web-reserve" SET pg_stat_statements.track_planning = off;
SELECT 'CREATE ROLE "web-records" IN ROLE "web"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'web-records') \gexec
ALTER ROLE "web-records" LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL CONNECTION LIMIT -1;
ALTER ROLE "web-records" SET role = "web";
ALTER ROLE "web-records" SET pg_stat_statements.track_utility = off;
ALTER ROLE "web-records" SET pg_stat_statements.track_planning = off;
-- For `colonnade db tunnel --read-only`. A GUI opens up to twenty connections.
SELECT 'CREATE ROLE "tunnel-read-only"' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'tunnel-read-only') \gexec
ALTER ROLE "tunnel-read-only" LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION PASSWORD NULL CONNECTION LIMIT 25;
ALTER ROLE "tunnel-read-only" SET default_transaction_read_only = on;
ALTER ROLE "tunnel-read-only" SET pg_stat_statements.track_utility = off;
ALTER ROLE "tunnel-read-only" SET pg_stat_statements.track_planning = off;
ALTER ROLE "tunnel-read-only" BYPASSRLS;
GRANT pg_read_all_data TO "tunnel-read-only";
GRANT CONNECT ON DATABASE "web" TO "tunnel-read-only";
\connect postgres
COMMENT ON DATABASE postgres IS 'colonnade roles bdb1d2bf441aedfb';
