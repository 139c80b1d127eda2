-- Prints the state of each sequence as JSON, except those of extensions.
-- pg_sequences would show no value after RESTART, and none to a user who may not read the sequence.
SELECT
    format(
        'SELECT json_build_object(''name'', %1$L, ''value'', last_value, ''is_called'', is_called) FROM %1$s',
        c.oid::regclass
    )
FROM pg_class AS c
WHERE
    c.relkind = 'S' AND c.relpersistence <> 't'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend AS d
        WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e'
    )
\gexec
