-- Who waits for a lock, and for whom: a line of JSON for each pair.
SELECT
    json_build_object(
        'database', waiting.datname,
        'pid', waiting.pid,
        'seconds', round(extract(EPOCH FROM clock_timestamp() - coalesce(awaited.waitstart, now())), 1),
        'query', left(waiting.query, 1000),
        'holder_pid', holder.pid,
        'holder_state', holder.state,
        'holder_query', left(holder.query, 1000)
    ) AS wait
FROM pg_locks AS awaited
INNER JOIN pg_stat_activity AS waiting ON awaited.pid = waiting.pid
INNER JOIN pg_stat_activity AS holder ON holder.pid = any(pg_blocking_pids(awaited.pid))
WHERE NOT awaited.granted
ORDER BY awaited.waitstart
LIMIT 20;
