-- Prints each sequence as JSON, except those of extensions. `filled` and `referring` are sizes in bytes: of the
-- narrowest integer column that the sequence fills, and of the narrowest foreign key to such a column.
-- noqa: disable=ST06
SET search_path = pg_catalog;
WITH filled AS (
    SELECT
        dependency.refobjid AS sequence_id,
        column_default.adrelid AS table_id,
        column_default.adnum AS column_number
    FROM pg_depend AS dependency
    INNER JOIN pg_attrdef AS column_default ON dependency.objid = column_default.oid
    WHERE dependency.classid = 'pg_attrdef'::regclass AND dependency.refclassid = 'pg_class'::regclass
    UNION
    -- Identity columns, and OWNED BY.
    SELECT
        objid,
        refobjid,
        refobjsubid
    FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND deptype IN ('a', 'i') AND refobjsubid > 0
),

key_columns AS (
    SELECT
        *,
        true AS is_filled
    FROM filled
    UNION ALL
    SELECT
        filled.sequence_id,
        foreign_key.conrelid,
        foreign_key.conkey[array_position(foreign_key.confkey, filled.column_number::smallint)] AS column_number,
        false AS is_filled
    FROM filled
    INNER JOIN pg_constraint AS foreign_key ON filled.table_id = foreign_key.confrelid
),

widths AS (
    SELECT
        key_columns.sequence_id,
        min(key_column.attlen) FILTER (WHERE key_columns.is_filled) AS filled_bytes,
        min(key_column.attlen) AS referring_bytes
    FROM key_columns
    INNER JOIN pg_attribute AS key_column
        ON key_columns.table_id = key_column.attrelid AND key_columns.column_number = key_column.attnum
    -- A domain has the output function of its base type.
    INNER JOIN pg_type AS column_type ON key_column.atttypid = column_type.oid
    WHERE column_type.typoutput IN ('int2out'::regproc, 'int4out'::regproc, 'int8out'::regproc)
    GROUP BY key_columns.sequence_id
)

-- One statement for each, since a transaction keeps the lock of each sequence that it has read.
SELECT
    format(
        'SELECT %L::jsonb || jsonb_build_object(''last'', last_value::numeric - (NOT is_called)::int * %L::bigint) '
        || 'FROM %s',
        json_build_object(
            'name', counter.seqrelid::regclass::text, 'increment', counter.seqincrement, 'cache', counter.seqcache,
            'lowest', counter.seqmin, 'highest', counter.seqmax, 'cycles', counter.seqcycle,
            'filled', coalesce(widths.filled_bytes, 8), 'referring', coalesce(widths.referring_bytes, 8)
        ),
        counter.seqincrement, counter.seqrelid::regclass
    )
FROM pg_sequence AS counter
INNER JOIN pg_class AS relation ON counter.seqrelid = relation.oid
LEFT JOIN widths ON counter.seqrelid = widths.sequence_id
WHERE
    relation.relpersistence <> 't'
    AND NOT EXISTS (
        SELECT 1 FROM pg_depend AS member
        WHERE member.classid = 'pg_class'::regclass AND member.objid = relation.oid AND member.deptype = 'e'
    )
\gexec
