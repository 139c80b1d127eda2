-- One that is being built is invalid too.
-- noqa: disable=RF02
SELECT json_build_object('database', current_database(), 'index', indexrelid::regclass)
FROM
    pg_index
WHERE
    NOT indisvalid
    AND NOT EXISTS (
        SELECT FROM pg_stat_progress_create_index
        WHERE index_relid = indexrelid
    );
