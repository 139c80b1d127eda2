-- Bytes of the databases in :'names', which commas separate.
SELECT coalesce(sum(pg_database_size(datname)), 0)
FROM pg_database
WHERE datname = any(string_to_array(:'names', ','));
