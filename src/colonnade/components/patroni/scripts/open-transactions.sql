SELECT
    json_build_object(
        'what', format('process %s of %s', pid, usename), 'seconds',
        extract(EPOCH FROM now() - xact_start), 'end', format('SELECT pg_terminate_backend(%s)', pid)
    )
FROM pg_stat_activity
WHERE backend_type = 'client backend' AND xact_start < now() - interval '1 day'
UNION ALL
SELECT
    json_build_object(
        'what', format('prepared transaction %s', gid), 'seconds',
        extract(EPOCH FROM now() - prepared), 'end', format('ROLLBACK PREPARED %L in database %s', gid, database)
    )
FROM pg_prepared_xacts
WHERE prepared < now() - interval '1 day';
