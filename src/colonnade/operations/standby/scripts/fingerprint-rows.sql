-- Prints [what, value] for tables, sequences and large objects, in a form that no version of PostgreSQL changes.
-- noqa: disable=AL03,LT09,LT11,LT14,RF02,RF03,RF04,RF06,ST06,ST07
SET timezone = 'UTC';
SET datestyle = 'ISO';
SET intervalstyle = 'postgres';
SET extra_float_digits = 1;
SET bytea_output = 'hex';
SET lc_monetary = 'C';
SET search_path = '';
SET jit = off;

-- format() calls output functions alone, and no cast of the app.
SELECT
    format(
        CASE relkind
            WHEN 'S' THEN $$SELECT json_build_array('sequence ' || %L, concat(last_value, ' ', is_called)) FROM %s$$
            ELSE $$SELECT json_build_array('rows of ' || %L, concat(count(*), ' with the checksum ',
                sum(('x' || left(md5(format('%%s', ROW(t.*))), 15))::bit(60)::bigint))) FROM ONLY %s AS t$$
        END,
        nspname || '.' || relname,
        pg_class.oid::regclass
    )
FROM pg_class
INNER JOIN pg_namespace ON relnamespace = pg_namespace.oid
WHERE
    relkind IN ('r', 'm', 'S') AND relispopulated AND nspname !~ '^(pg_|information_schema$)'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend
        WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e'
    )
\gexec

SELECT
    json_build_array(
        'large objects',
        concat(count(DISTINCT loid), ' with the checksum ', sum(
            ('x' || left(md5(concat(loid, ' ', pageno, ' ', md5(rtrim(data, '\x00')))), 15))::bit(60)::bigint
        ))
    )
FROM pg_largeobject
-- A load writes the holes of a sparse object as zeros.
WHERE rtrim(data, '\x00') <> '';
