-- Builds the suspended indexes. Prints [index, whether it is valid, error] for each index that the rows do not allow.
-- REINDEX runs an index's functions as the owner of its table, who cannot leave that role meanwhile.
SET event_triggers = off;
SET row_security = on;
SET synchronous_commit = off;

CREATE TEMPORARY TABLE failures (index_id regclass, error text);

CREATE PROCEDURE pg_temp.build(index_id regclass) LANGUAGE plpgsql AS $$
DECLARE
    flags pg_index := (SELECT pg_index FROM pg_index WHERE indexrelid = index_id);
    reindex text := format('REINDEX INDEX %s', index_id);
BEGIN
    BEGIN
        EXECUTE reindex;
    EXCEPTION WHEN unique_violation OR exclusion_violation THEN
        -- The index gets all rows, and refuses only new conflicts, as it did in the original.
        UPDATE pg_index SET indisunique = false, indisexclusion = false WHERE indexrelid = index_id;
        EXECUTE reindex;
        UPDATE pg_index SET indisunique = flags.indisunique, indisexclusion = flags.indisexclusion
        WHERE indexrelid = index_id;
        INSERT INTO pg_temp.failures VALUES (index_id, SQLERRM);
    END;
EXCEPTION
    -- These are faults of the server, and not of the rows.
    WHEN insufficient_resources OR operator_intervention OR system_error OR transaction_rollback
        OR lock_not_available OR data_corrupted THEN RAISE;
    WHEN OTHERS THEN INSERT INTO pg_temp.failures VALUES (index_id, SQLERRM);
END $$;

-- Session :'job' of :'jobs' takes its share of the tables. Two sessions on one table would deadlock.
WITH ranked AS (
    SELECT
        oid,
        row_number() OVER (ORDER BY pg_relation_size(oid) DESC, oid ASC) AS place
    FROM pg_class
    WHERE relkind IN ('r', 'm') AND oid >= 16384 AND relpersistence <> 't'
)

SELECT format('CALL pg_temp.build(%s)', pg_index.indexrelid) FROM pg_index
INNER JOIN ranked ON pg_index.indrelid = ranked.oid
WHERE NOT pg_index.indisready AND ranked.place % :'jobs' = :'job' \gexec

SELECT json_build_array(failures.index_id, pg_index.indisvalid, failures.error) AS failure
FROM pg_temp.failures
INNER JOIN pg_index ON failures.index_id = pg_index.indexrelid;
