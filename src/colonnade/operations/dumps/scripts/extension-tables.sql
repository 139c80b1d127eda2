-- Prints the tables of extensions that are meant for their users' rows too, such as spatial_ref_sys.
SELECT string_agg(pg_class.oid::regclass::text, ', ')
FROM pg_extension
INNER JOIN pg_class ON pg_class.oid = any(pg_extension.extconfig)
WHERE pg_class.relkind = 'r';
