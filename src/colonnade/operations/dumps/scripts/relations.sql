-- Prints the fields of `Relations`.
SELECT
    json_build_object(
        'unlogged', coalesce(json_agg(full_name) FILTER (WHERE relpersistence = 'u' AND relkind IN ('r', 'S')), '[]'),
        'filled_views', coalesce(json_agg(full_name) FILTER (WHERE relkind = 'm' AND relispopulated), '[]'),
        'foreign_tables', coalesce(json_agg(full_name) FILTER (WHERE relkind = 'f'), '[]')
    ) AS relations
FROM (
    SELECT
        oid::regclass::text AS full_name,
        relkind,
        relpersistence,
        relispopulated
    FROM pg_class
    ORDER BY full_name
) AS sorted;
