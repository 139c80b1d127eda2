-- Extensions of the current database that are older than their package, each after those that it requires.
SELECT
    available.name,
    available.default_version
FROM pg_catalog.pg_available_extensions AS available
INNER JOIN pg_catalog.pg_extension ON available.name = pg_extension.extname
WHERE available.installed_version <> available.default_version
ORDER BY pg_extension.oid;
