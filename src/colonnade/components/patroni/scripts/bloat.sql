-- From the planner's statistics; no table is read. A row has 24 bytes of header and 4 in its page. 1.2: alignment.
-- noqa: disable=RF02,RF04
WITH large AS MATERIALIZED (
    SELECT
        oid,
        relnamespace::regnamespace::name AS schema,
        relname,
        reltuples,
        relpages * 8192.0 AS size
    FROM pg_class
    WHERE relkind = 'r' AND relpages > 131072 AND reltuples >= 0
)

SELECT json_build_object('database', current_database(), 'table', large.oid::regclass, 'size', size, 'needed', needed)
FROM large,
    LATERAL (
        SELECT 1.2 * reltuples * (28 + coalesce(sum((1 - null_frac) * avg_width), 0)) AS needed
        FROM pg_stats
        WHERE schemaname = schema AND tablename = relname
    ) AS rows
WHERE size > 3 * needed;
