-- Those that FOR ALL TABLES would publish, but for what extensions bring here themselves.
-- With :'without_key', only those whose rows PostgreSQL cannot identify.
SELECT string_agg(c.oid::regclass::text, ', ')
FROM pg_class AS c
INNER JOIN pg_namespace AS n ON c.relnamespace = n.oid
WHERE
    c.relkind = 'r' AND c.relpersistence = 'p' AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend AS d
        WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e'
    )
    AND (
        NOT :'without_key'::boolean OR c.relreplident = 'n' OR (c.relreplident = 'd' AND NOT EXISTS (
            SELECT 1 FROM pg_index AS i
            WHERE i.indrelid = c.oid AND i.indisprimary AND i.indimmediate
        ))
    );
