-- Prints the fields of `Owners`. The parts of an extension or of another object get their owner with that object.
-- noqa: disable=AL03,LT09,LT11,LT14,RF02,RF03,RF04,ST06
WITH owned (catalog_name, id, owner_id) AS (
    SELECT 'pg_namespace', oid, nspowner FROM pg_namespace WHERE nspname !~ '^pg_'
    UNION ALL SELECT 'pg_class', oid, relowner FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    UNION ALL SELECT 'pg_type', oid, typowner FROM pg_type
    UNION ALL SELECT 'pg_proc', oid, proowner FROM pg_proc
    UNION ALL SELECT 'pg_operator', oid, oprowner FROM pg_operator
    UNION ALL SELECT 'pg_collation', oid, collowner FROM pg_collation
    UNION ALL SELECT 'pg_conversion', oid, conowner FROM pg_conversion
    UNION ALL SELECT 'pg_statistic_ext', oid, stxowner FROM pg_statistic_ext
    UNION ALL SELECT 'pg_ts_config', oid, cfgowner FROM pg_ts_config
    UNION ALL SELECT 'pg_ts_dict', oid, dictowner FROM pg_ts_dict
    UNION ALL SELECT 'pg_foreign_server', oid, srvowner FROM pg_foreign_server
    UNION ALL SELECT 'pg_largeobject', oid, lomowner FROM pg_largeobject_metadata
),

dumped AS (
    SELECT
        owned.owner_id,
        :'loaders'::jsonb ->> format('%s %s', owned.catalog_name::regclass::oid, owned.id) AS loader,
        identified.*
    FROM owned, pg_identify_object(owned.catalog_name::regclass, owned.id, 0) AS identified
    WHERE
        -- 16384: PostgreSQL's own objects have lower numbers.
        (owned.id >= 16384 OR owned.catalog_name IN ('pg_largeobject', 'pg_namespace'))
        AND coalesce(identified.schema, '') !~ '^(pg_|information_schema$)'
        AND NOT EXISTS (
            SELECT 1 FROM pg_depend
            WHERE classid = owned.catalog_name::regclass AND objid = owned.id AND objsubid = 0 AND deptype IN ('e', 'i')
        )
)

SELECT
    json_build_object(
        'statements', array(
            SELECT
                format(
                    'ALTER %s %s OWNER TO %s', replace(type, 'statistics object', 'statistics'), identity,
                    owner_id::regrole
                )
            FROM dumped
            WHERE pg_get_userbyid(owner_id) <> :'app' OR type = 'schema'
            -- The sequence of a column can only follow its table.
            ORDER BY type = 'sequence'
        ),
        'writable_schemas', array(
            SELECT DISTINCT nspname FROM dumped
            INNER JOIN pg_namespace ON dumped.schema = quote_ident(nspname)
            WHERE NOT :'superusers'::jsonb ? pg_get_userbyid(owner_id) OR loader = :'app'
        )
    ) AS owners;
