-- A role or a database may have other defaults. With row_security off, a query fails where a policy would hide rows.
SET client_encoding = 'UTF8';
SET search_path = pg_catalog;
SET statement_timeout = 0;
-- A dump may come from a server that is older than row security.
SELECT 'SET row_security = off' FROM pg_settings
WHERE name = 'row_security' \gexec
