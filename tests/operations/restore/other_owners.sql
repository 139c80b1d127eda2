-- Objects of other owners than the app, and the app's objects that depend on them. The superuser runs this.

-- case: the superuser
REVOKE EXECUTE ON FUNCTION lo_create FROM PUBLIC;
CREATE TABLE audit (shop int REFERENCES shops, tag text);
CREATE SCHEMA closed;
CREATE TABLE closed.countries (code text PRIMARY KEY);
CREATE TABLE closed.visits (country text REFERENCES closed.countries);
INSERT INTO closed.countries VALUES ('ch');
INSERT INTO closed.visits VALUES ('ch');
ALTER TABLE closed.visits OWNER TO web;
SELECT lo_from_bytea(4712, 'licence');

-- case: a second superuser
CREATE ROLE anna SUPERUSER;
SET ROLE anna;
CREATE FUNCTION raw_sum(int, int) RETURNS int LANGUAGE internal AS 'int4pl';
RESET ROLE;

-- case: a role that cannot log in
CREATE ROLE "Book keeping";
CREATE SCHEMA books AUTHORIZATION "Book keeping";
SET ROLE "Book keeping";
CREATE TYPE books.side AS ENUM ('debit', 'credit');
CREATE TYPE books.pair AS (a int, b int);
CREATE DOMAIN books.amount AS int CHECK (VALUE > 0);
CREATE FUNCTION books.doubled(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
CREATE TABLE books.entries (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, amount books.amount);
CREATE INDEX ON books.entries (books.doubled(amount));
CREATE STATISTICS books.both ON id, n FROM books.entries;
INSERT INTO books.entries (amount) VALUES (5);
CREATE MATERIALIZED VIEW books.total AS SELECT sum(amount) FROM books.entries;
CREATE FUNCTION books.who() RETURNS name SECURITY DEFINER RETURN current_user;
CREATE AGGREGATE books.product(int) (SFUNC = int4mul, STYPE = int);
SELECT lo_from_bytea(4713, 'receipt');
GRANT SELECT ON LARGE OBJECT 4713 TO web;
GRANT USAGE ON SCHEMA books TO web;
GRANT SELECT ON books.entries TO web;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO web;
RESET ROLE;

-- case: a partition that has another owner than its table
ALTER TABLE events_rest OWNER TO prometheus;

-- case: the app's partition and child of the superuser's tables
CREATE SCHEMA metering;
CREATE TABLE metering.readings (id serial, day int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
CREATE TABLE monday PARTITION OF metering.readings FOR VALUES IN (1);
CREATE TABLE tuesday PARTITION OF metering.readings FOR VALUES IN (2);
INSERT INTO metering.readings (day) VALUES (1), (2);
ALTER TABLE monday OWNER TO web;
GRANT SELECT ON metering.readings TO web;
CREATE TABLE things (n int GENERATED ALWAYS AS IDENTITY);
CREATE TABLE vehicles () INHERITS (things);
CREATE TABLE bicycles () INHERITS (vehicles);
INSERT INTO things DEFAULT VALUES;
INSERT INTO bicycles VALUES (2);
ALTER TABLE bicycles OWNER TO web;

-- case: the partition of a role that can become a superuser
CREATE ROLE operators IN ROLE anna;
CREATE TABLE metering.tariffs (year int) PARTITION BY LIST (year);
CREATE TABLE metering.last_tariffs PARTITION OF metering.tariffs DEFAULT;
INSERT INTO metering.tariffs VALUES (2026);
ALTER TABLE metering.last_tariffs OWNER TO operators;

-- case: a role that could become a superuser then, and cannot at the restore
CREATE ROLE contractor IN ROLE anna;
CREATE SCHEMA tools;
CREATE TABLE tools.notes ();
ALTER TABLE tools.notes OWNER TO contractor;

-- case: objects without an owner
CREATE CAST (int AS text) WITH INOUT AS ASSIGNMENT;
CREATE ACCESS METHOD second_heap TYPE TABLE HANDLER heap_tableam_handler;
CREATE TEXT SEARCH TEMPLATE plain (LEXIZE = dsimple_lexize);
CREATE TEXT SEARCH PARSER words (
    START = prsd_start, GETTOKEN = prsd_nexttoken, END = prsd_end, LEXTYPES = prsd_lextype
);
CREATE TRANSFORM FOR int LANGUAGE sql (TO SQL WITH FUNCTION int4recv(internal));

-- case: objects that only a superuser can make, and that the app has been given
CREATE FUNCTION raw_product(int, int) RETURNS int LANGUAGE internal AS 'int4mul';
ALTER FUNCTION raw_product OWNER TO web;
CREATE FUNCTION is_one(int) RETURNS bool LEAKPROOF RETURN $1 = 1;
ALTER FUNCTION is_one OWNER TO web;
CREATE FUNCTION unlogged() RETURNS int SET log_statement = none RETURN 1;
ALTER FUNCTION unlogged OWNER TO web;
CREATE OPERATOR CLASS hashed FOR TYPE int USING hash AS OPERATOR 1 =, FUNCTION 1 hashint4(int);
ALTER OPERATOR CLASS hashed USING hash OWNER TO web;
ALTER OPERATOR FAMILY hashed USING hash OWNER TO web;
CREATE TYPE cents;
CREATE FUNCTION cents_in(cstring) RETURNS cents IMMUTABLE STRICT LANGUAGE internal AS 'int4in';
CREATE FUNCTION cents_out(cents) RETURNS cstring IMMUTABLE STRICT LANGUAGE internal AS 'int4out';
CREATE TYPE cents (INPUT = cents_in, OUTPUT = cents_out, LIKE = int);
ALTER TYPE cents OWNER TO web;
CREATE TYPE undefined;
ALTER TYPE undefined OWNER TO web;
CREATE TYPE span;
CREATE FUNCTION span_canonical(span) RETURNS span IMMUTABLE STRICT LANGUAGE internal AS 'int4range_canonical';
CREATE TYPE span AS RANGE (SUBTYPE = int, CANONICAL = span_canonical);
ALTER TYPE span OWNER TO web;
CREATE TABLE fees AS SELECT '5'::cents AS fee;
ALTER TABLE fees OWNER TO web;
CREATE FUNCTION second_handler() RETURNS language_handler LANGUAGE c AS '$libdir/plpgsql', 'plpgsql_call_handler';
CREATE TRUSTED LANGUAGE second_plpgsql HANDLER second_handler;
ALTER LANGUAGE second_plpgsql OWNER TO web;

-- case: an event trigger
CREATE FUNCTION note() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql
AS 'BEGIN INSERT INTO public.audit (tag) VALUES (tg_tag); END';
CREATE EVENT TRIGGER note ON ddl_command_end WHEN TAG IN ('CREATE VIEW', 'CREATE INDEX', 'REINDEX')
EXECUTE FUNCTION note();
