-- The current database as a line of JSON.
SELECT
    pg_catalog.json_build_object(
        'name', datname,
        'locale', datlocale,
        'extensions', array(SELECT pg_extension.extname FROM pg_catalog.pg_extension)
    )
FROM pg_catalog.pg_database
WHERE datname = pg_catalog.current_database();
