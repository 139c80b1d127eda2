-- Gives the sequences the states in :'sequences'. A sequence that has gone further here stays as it is.
-- One statement for each, since a transaction keeps the lock of each sequence that it has read.
SET search_path = pg_catalog;
SELECT
    format(
        'SELECT setval(%1$L, %2$s, %3$L) '
        || 'WHERE coalesce((%2$s::numeric - pg_sequence_last_value(%1$L)) * %4$s > 0, true)',
        theirs.name, quote_literal(theirs.value), theirs.is_called, ours.seqincrement
    )
FROM json_to_recordset(:'sequences') AS theirs (name text, value bigint, is_called boolean)
INNER JOIN pg_sequence AS ours ON theirs.name::regclass = ours.seqrelid
\gexec
