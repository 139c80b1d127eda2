-- Prints [what, value] for indexes, owners and privileges, in a form that no version of PostgreSQL changes.
-- noqa: disable=AL03,LT09,LT11,LT14,RF02,RF03,RF04,RF06,ST06,ST07
SET jit = off;

SELECT json_build_array('index ' || nspname || '.' || relname, 'valid')
FROM pg_index
INNER JOIN pg_class ON indexrelid = pg_class.oid
INNER JOIN pg_namespace ON relnamespace = pg_namespace.oid
WHERE
    indisvalid AND nspname !~ '^(pg_|information_schema$)'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend
        WHERE classid = 'pg_class'::regclass AND objid = indrelid AND deptype = 'e'
    );

WITH objects (catalog, id, part, kind, owner_id, acl) AS (
    SELECT tableoid, oid, 0, CASE relkind WHEN 'S' THEN 's' ELSE 'r' END, relowner, relacl FROM pg_class
    WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    UNION ALL SELECT pg_class.tableoid, attrelid, attnum, 'c', relowner, attacl FROM pg_attribute
    INNER JOIN pg_class ON attrelid = pg_class.oid
    WHERE attacl IS NOT NULL AND NOT attisdropped
    UNION ALL SELECT tableoid, oid, 0, 'f', proowner, proacl FROM pg_proc
    UNION ALL SELECT tableoid, oid, 0, 'T', typowner, typacl FROM pg_type
    UNION ALL SELECT tableoid, oid, 0, 'n', nspowner, nspacl FROM pg_namespace WHERE nspname !~ '^pg_'
    UNION ALL SELECT tableoid, oid, 0, 'S', srvowner, srvacl FROM pg_foreign_server
    UNION ALL SELECT tableoid, oid, 0, 'd', datdba, datacl FROM pg_database WHERE datname = current_database()
    UNION ALL SELECT tableoid, oid, 0, 'c', defaclrole, defaclacl FROM pg_default_acl
    UNION ALL SELECT 'pg_largeobject'::regclass, oid, 0, 'L', lomowner, lomacl FROM pg_largeobject_metadata
)

-- Only what differs from the default, to which a new version may add a privilege.
SELECT
    json_build_array(
        replace(concat('privileges of ', type, ' ', identity), '"', ''),
        concat_ws(', ', 'owner ' || pg_get_userbyid(owner_id), (
            SELECT string_agg(entry, ', ' ORDER BY entry COLLATE "C")
            FROM (
                SELECT DISTINCT
                    concat_ws(
                        ' ', CASE WHEN held.grantee IS NULL THEN 'no' END, privilege_type, 'for',
                        CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee) END,
                        CASE WHEN is_grantable THEN 'with grant option' END
                    ) AS entry
                FROM aclexplode(coalesce(acl, acldefault(kind::"char", owner_id))) AS held
                FULL JOIN aclexplode(nullif(acldefault(kind::"char", owner_id), '{}')) AS usual
                    USING (grantee, privilege_type, is_grantable)
                WHERE held.grantee IS NULL OR usual.grantee IS NULL
            ) AS entries
        ))
    )
FROM objects, pg_identify_object(catalog, id, part)
WHERE
    -- 16384: PostgreSQL's own objects have lower numbers.
    (id >= 16384 OR kind IN ('L', 'd') OR identity = 'public') AND coalesce(schema, '') !~ '^pg_'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend
        WHERE classid = catalog AND objid = id AND objsubid = 0 AND (deptype = 'e' OR deptype = 'i' AND kind <> 's')
    );
