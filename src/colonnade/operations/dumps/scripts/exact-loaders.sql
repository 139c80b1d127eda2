-- Prints the objects for which the owner does not decide who loads them: the catalog and number of each, and the role.
-- noqa: disable=AL03,LT09,LT11,LT14,RF02,RF03,RF04,ST06
WITH RECURSIVE superusers AS (
    SELECT oid FROM pg_roles WHERE :'superusers'::jsonb ? rolname
),

-- Only a table's owner can give it a partition or a child.
parents (id) AS (
    SELECT inhparent FROM pg_inherits
    INNER JOIN pg_class ON inhrelid = pg_class.oid
    WHERE relkind IN ('r', 'p', 'f') AND relowner NOT IN (SELECT oid FROM superusers)
    UNION
    SELECT inhparent FROM pg_inherits
    INNER JOIN parents ON inhrelid = parents.id
),

of_app (id) AS (
    SELECT id FROM parents
    UNION
    -- The sequence of a column must have its table's owner.
    SELECT objid FROM pg_depend
    INNER JOIN pg_sequence ON objid = seqrelid
    WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid IN (SELECT id FROM parents)
),

-- Only a superuser can make these, so no app can put one here.
of_superuser (catalog, id) AS (
    SELECT tableoid, oid FROM pg_am
    UNION ALL SELECT tableoid, oid FROM pg_language
    UNION ALL SELECT tableoid, oid FROM pg_opclass
    UNION ALL SELECT tableoid, oid FROM pg_opfamily
    UNION ALL SELECT tableoid, oid FROM pg_ts_parser
    UNION ALL SELECT tableoid, oid FROM pg_ts_template
    UNION ALL SELECT tableoid, oid FROM pg_type
    WHERE
        (typtype = 'b' AND typarray <> 0) OR NOT typisdefined
        OR oid IN (SELECT rngtypid FROM pg_range WHERE rngcanonical::oid <> 0)
    UNION ALL
    SELECT tableoid, oid FROM pg_proc
    WHERE
        prokind <> 'a' AND (
            proleakproof OR prosupport::oid <> 0
            OR prolang IN (SELECT oid FROM pg_language WHERE NOT lanpltrusted)
            OR EXISTS (
                SELECT 1 FROM unnest(proconfig) AS assignment
                INNER JOIN pg_settings ON name = split_part(assignment, '=', 1)
                WHERE context = 'superuser' AND NOT has_parameter_privilege(:'app', name, 'SET')
            )
        )
    -- These have no owner, and making them runs no code.
    UNION ALL SELECT tableoid, oid FROM pg_cast
    UNION ALL SELECT tableoid, oid FROM pg_transform
)

SELECT json_build_array(format('%s %s', 'pg_class'::regclass::oid, id), :'app') FROM of_app
UNION ALL
-- 16384: PostgreSQL's own objects have lower numbers.
SELECT json_build_array(format('%s %s', catalog, id), 'postgres') FROM of_superuser WHERE id >= 16384;
