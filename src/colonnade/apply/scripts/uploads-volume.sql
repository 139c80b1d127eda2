-- Where JuiceFS keeps the content of this database's files, as a JSON list. Prints nothing in another database.
-- An app may own this database. A view or a function of the app must not run as the superuser.
SET search_path = pg_catalog;
SELECT count(*) > 0 AS has_volume
FROM pg_class
WHERE oid = to_regclass('public.jfs_setting') AND relkind = 'r' \gset
\if :has_volume
SELECT json_build_array(volume -> 'Storage', volume -> 'Bucket', volume -> 'Name', volume -> 'TrashDays')
FROM (
    SELECT concat(value)::json AS volume
    FROM public.jfs_setting
    WHERE concat(name) = 'format'
) AS setting;
\endif
