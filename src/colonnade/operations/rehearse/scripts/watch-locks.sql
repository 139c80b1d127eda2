-- On the copy of a rehearsal. Prints `watching`, and once the table `ended` has a row, the locks as lines of JSON.
-- It watches from another database: CREATE INDEX CONCURRENTLY waits for every older transaction in its own.
\connect :"app"
SELECT coalesce(jsonb_object_agg(c.oid, coalesce(i.indrelid, c.oid)::regclass::text), '{}') AS table_names
FROM pg_class AS c
LEFT JOIN pg_index AS i ON c.oid = i.indexrelid
WHERE c.relnamespace::regnamespace::text !~ '^(pg_|information_schema$)' \gset
\connect postgres
CREATE TABLE ended ();
CREATE TEMPORARY TABLE seen (relation oid, holder text, blocks_reads boolean, seconds interval);
\echo watching
DO $$
DECLARE
    last timestamptz;
BEGIN
    WHILE NOT EXISTS (SELECT FROM ended) LOOP
        last := clock_timestamp();
        PERFORM pg_sleep(0.005);
        INSERT INTO seen
        SELECT relation, virtualtransaction, bool_or(mode = 'AccessExclusiveLock'), clock_timestamp() - last
        FROM pg_locks
        WHERE locktype = 'relation' AND granted
            AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
        GROUP BY relation, virtualtransaction;
    END LOOP;
END
$$;
WITH held AS (
    SELECT
        :'table_names'::jsonb ->> relation::text AS table_name,
        extract(EPOCH FROM sum(seconds) FILTER (WHERE blocks_reads)) AS against_reads,
        extract(EPOCH FROM sum(seconds)) AS against_writes
    FROM seen
    GROUP BY relation, holder
)

SELECT json_build_array(table_name, round(max(against_reads), 3), round(max(against_writes), 3)) AS answer
FROM held
WHERE table_name IS NOT NULL
GROUP BY table_name
ORDER BY max(against_writes) DESC;
