--
-- PostgreSQL database dump
--

\restrict 7fQz

-- Written for this test, with the kinds of statements that pg_dump 18 --create prints for a database at Heroku.

SET statement_timeout = 0;
SET transaction_timeout = 0;
SET setting_of_a_later_version = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET row_security = off;

CREATE DATABASE d41k WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'en_US.UTF-8';
ALTER DATABASE d41k OWNER TO u8f2k;

\unrestrict 7fQz
\connect d41k
\restrict 7fQz

CREATE SCHEMA _heroku;
ALTER SCHEMA _heroku OWNER TO heroku_admin;
ALTER SCHEMA public OWNER TO u8f2k;

CREATE EXTENSION IF NOT EXISTS citext WITH SCHEMA heroku_ext;
COMMENT ON EXTENSION citext IS 'data type for case-insensitive character strings';
CREATE EXTENSION IF NOT EXISTS pg_stat_statements WITH SCHEMA heroku_ext;
COMMENT ON EXTENSION pg_stat_statements IS 'track planning and execution statistics; of all SQL statements';

CREATE FUNCTION _heroku.create_ext() RETURNS event_trigger
    LANGUAGE plpgsql SECURITY DEFINER
    AS $$ BEGIN END $$;

CREATE FUNCTION public.hand_over() RETURNS void
    LANGUAGE plpgsql
    AS $_$
BEGIN
PERFORM $$;$$;
ALTER TABLE users OWNER TO u8f2k;
END $_$;
ALTER FUNCTION public.hand_over() OWNER TO u8f2k;

SET default_tablespace = fast;
SET default_table_access_method = heap;

CREATE TABLE public.users (
    note text,
    email heroku_ext.citext NOT NULL
);
ALTER TABLE public.users OWNER TO u8f2k;

COPY public.users (note, email) FROM stdin;
GRANT ALL ON users TO u8f2k;	ada@example.com
\N	o'hara@example.com
\.

SELECT * FROM pg_catalog.pg_restore_relation_stats(
	'version', '180000'::integer,
	'relname', 'users'
);

REVOKE USAGE ON SCHEMA public FROM PUBLIC;
GRANT SELECT ON TABLE public.users TO reporting;
ALTER DEFAULT PRIVILEGES FOR ROLE u8f2k IN SCHEMA public GRANT SELECT ON TABLES TO reporting;

CREATE EVENT TRIGGER log_create_ext ON ddl_command_end
   EXECUTE FUNCTION _heroku.create_ext();
ALTER EVENT TRIGGER log_create_ext OWNER TO heroku_admin;

--
-- PostgreSQL database dump complete
--

\unrestrict 7fQz
