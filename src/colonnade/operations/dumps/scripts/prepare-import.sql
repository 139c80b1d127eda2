-- An empty database :"new" of :"app", which sorts by the ICU locale :'locale' unless that is empty.
SET client_min_messages = warning;
-- An import that was interrupted leaves them.
SELECT format('DROP DATABASE %I WITH (FORCE)', datname)
FROM pg_database
WHERE datname IN (:'new', :'old') \gexec
SELECT
    format('CREATE DATABASE %I OWNER %I', :'new', :'app')
    || coalesce(' TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE ' || quote_literal(nullif(:'locale', '')), '')
\gexec
SELECT format('REVOKE ALL ON DATABASE %I FROM PUBLIC', :'new') \gexec
\connect :"new"
\include :extensions_sql
