-- Who waits for a lock, and for whom: a line of JSON for each pair.
-- With the name of an app, only its database counts, and no statement of a superuser is shown.
WITH shown AS (
    SELECT activity.pid
    FROM pg_stat_activity AS activity
    LEFT JOIN pg_roles AS login_role ON activity.usesysid = login_role.oid
    WHERE :'app' = '' OR (activity.datname = :'app' AND NOT login_role.rolsuper)
)

SELECT
    json_build_object(
        'database', waiting.datname,
        'pid', waiting.pid,
        'seconds', round(extract(EPOCH FROM clock_timestamp() - coalesce(awaited.waitstart, now())), 1),
        'query', left(waiting.query, 1000),
        'holder_pid', holder.pid,
        'holder_state', holder.state,
        'holder_query',
        CASE WHEN holder.pid IN (SELECT shown.pid FROM shown) THEN left(holder.query, 1000) ELSE '(not shown)' END
    ) AS wait
FROM pg_locks AS awaited
INNER JOIN pg_stat_activity AS waiting ON awaited.pid = waiting.pid
INNER JOIN pg_stat_activity AS holder ON holder.pid = any(pg_blocking_pids(awaited.pid))
WHERE NOT awaited.granted AND waiting.pid IN (SELECT shown.pid FROM shown)
ORDER BY awaited.waitstart
LIMIT 20;
