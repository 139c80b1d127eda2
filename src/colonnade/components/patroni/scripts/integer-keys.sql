-- Columns that have used half of their values or more: those that a sequence fills, and their foreign keys.
-- noqa: disable=ST06
WITH filled AS (
    SELECT
        dependency.refobjid AS sequence_id,
        column_default.adrelid AS table_id,
        column_default.adnum AS column_number
    FROM pg_depend AS dependency
    INNER JOIN pg_attrdef AS column_default ON dependency.objid = column_default.oid
    WHERE
        dependency.classid = 'pg_attrdef'::regclass AND dependency.refclassid = 'pg_class'::regclass
        AND pg_get_expr(column_default.adbin, column_default.adrelid) ~ '^nextval'
    UNION
    -- Identity columns.
    SELECT
        objid,
        refobjid,
        refobjsubid
    FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND deptype = 'i' AND refobjsubid > 0
),

key_columns AS (
    SELECT * FROM filled
    UNION
    SELECT
        filled.sequence_id,
        foreign_key.conrelid,
        foreign_key.conkey[array_position(foreign_key.confkey, filled.column_number::smallint)] AS column_number
    FROM filled
    INNER JOIN pg_constraint AS foreign_key ON filled.table_id = foreign_key.confrelid
),

ranges AS (
    SELECT
        current_database() AS database_name,
        key_columns.table_id::regclass AS table_name,
        quote_ident(key_column.attname) AS column_name,
        key_columns.sequence_id::regclass AS sequence_name,
        pg_sequence_last_value(counter.seqrelid) AS used,
        counter.seqmax AS sequence_end,
        (2::numeric ^ (8 * key_column.attlen - 1) - 1)::bigint AS column_end
    FROM key_columns
    INNER JOIN pg_sequence AS counter ON key_columns.sequence_id = counter.seqrelid
    INNER JOIN pg_class AS relation ON key_columns.table_id = relation.oid
    INNER JOIN pg_attribute AS key_column
        ON key_columns.table_id = key_column.attrelid AND key_columns.column_number = key_column.attnum
    WHERE
        counter.seqincrement > 0 AND NOT counter.seqcycle AND NOT relation.relispartition
        AND key_column.atttypid IN ('smallint'::regtype, 'integer'::regtype, 'bigint'::regtype)
)

SELECT row_to_json(ranges) FROM ranges
WHERE used > least(sequence_end, column_end) / 2
ORDER BY table_name::text, column_name;
