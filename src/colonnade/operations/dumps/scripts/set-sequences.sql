-- Gives the sequences the states in :'sequences'. A sequence that has gone further here stays as it is.
SELECT setval(theirs.name, theirs.value, theirs.is_called)
FROM json_to_recordset(:'sequences') AS theirs (name regclass, value bigint, is_called boolean)
INNER JOIN pg_sequence AS ours ON theirs.name = ours.seqrelid
WHERE coalesce((theirs.value::numeric - pg_sequence_last_value(theirs.name)) * ours.seqincrement > 0, true);
