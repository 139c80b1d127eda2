-- Prints the names of the tables to publish, and of those that need attention. Extensions bring their own tables.
WITH own AS (
    SELECT
        c.oid::regclass::text AS full_name,
        c.relpersistence = 'p' AS is_logged,
        c.relrowsecurity AND (c.relforcerowsecurity OR row_security_active(c.oid)) AS has_row_security,
        c.relreplident = 'n' OR (c.relreplident = 'd' AND NOT EXISTS (
            SELECT 1 FROM pg_index AS i
            WHERE i.indrelid = c.oid AND i.indisprimary AND i.indimmediate
        )) AS lacks_key
    FROM pg_class AS c
    INNER JOIN pg_namespace AS n ON c.relnamespace = n.oid
    WHERE
        c.relkind = 'r' AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
        AND NOT EXISTS (
            SELECT 1 FROM pg_depend AS d
            WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e'
        )
    ORDER BY full_name
)

SELECT
    json_build_object(
        'names', string_agg('ONLY ' || full_name, ', ') FILTER (WHERE is_logged),
        'without_key', string_agg(full_name, ', ') FILTER (WHERE is_logged AND lacks_key),
        'with_row_security', string_agg(full_name, ', ') FILTER (WHERE is_logged AND has_row_security),
        'unlogged', string_agg(full_name, ', ') FILTER (WHERE NOT is_logged)
    ) AS by_kind
FROM own;
