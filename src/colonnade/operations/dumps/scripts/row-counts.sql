-- Prints [name, columns, rows for which :'condition' holds] for each table, except those of extensions.
-- The name has no quotes, because versions of PostgreSQL differ in the words that need them.
SELECT
    format(
        'SELECT json_build_array(%L::text, %L::text[], count(*)) FROM ONLY %s WHERE %s',
        n.nspname || '.' || c.relname,
        (
            SELECT array_agg(a.attname) FROM pg_attribute AS a
            WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
        ),
        c.oid::regclass,
        :'condition'
    )
FROM pg_class AS c
INNER JOIN pg_namespace AS n ON c.relnamespace = n.oid
WHERE
    c.relkind = 'r' AND (c.relpersistence = 'p' OR :'unlogged'::boolean)
    AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend AS d
        WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e'
    )
ORDER BY n.nspname, c.relname \gexec
