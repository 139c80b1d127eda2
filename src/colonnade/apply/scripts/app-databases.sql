-- The databases of apps as one JSON object of sizes. Each belongs to the role of its own name.
-- To measure a database takes time, so those in the list :'used' have no size.
SELECT
    coalesce(
        json_object_agg(
            pg_database.datname,
            CASE
                WHEN pg_database.datname <> all(string_to_array(:'used', ',')) THEN pg_database_size(pg_database.oid)
            END
        ),
        '{}'
    )
FROM pg_database
INNER JOIN pg_roles ON pg_database.datdba = pg_roles.oid
WHERE pg_database.datname = pg_roles.rolname AND NOT pg_roles.rolsuper;
