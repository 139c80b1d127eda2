-- Prints the fields of a `TableName` for each relation that pg_dump's --table can name.
SELECT json_build_array(n.nspname, c.relname) AS table_name
FROM pg_class AS c
INNER JOIN pg_namespace AS n ON c.relnamespace = n.oid
WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND n.nspname !~ '^(pg_|information_schema$)';
