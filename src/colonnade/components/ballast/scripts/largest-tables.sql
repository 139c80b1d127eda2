-- The largest tables of one database: bytes with their indexes, and name.
-- A size needs a lock on the table, which a migration may hold.
SET lock_timeout = '10s';
SELECT
    pg_total_relation_size(oid) AS size,
    replace(oid::regclass::text, chr(10), ' ') AS table_name
FROM pg_class
WHERE
    relkind IN ('r', 'm')
    AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)
ORDER BY size DESC
LIMIT 10;
