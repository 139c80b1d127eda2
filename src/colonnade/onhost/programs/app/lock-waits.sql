SELECT
    a.pid,
    a.query,
    queued.waited AS others_waited,
    queued.statements AS held_up,
    extract(EPOCH FROM clock_timestamp() - l.waitstart)::float AS waited,
    exists(
        SELECT 1 FROM pg_locks AS h
        WHERE
            h.pid = a.pid AND h.granted AND h.locktype = 'relation'
            AND h.mode = 'AccessExclusiveLock'
    ) AS blocks_replicas,
    (SELECT
        json_agg(
            json_build_object(
                'pid', b.pid, 'user', coalesce(b.usename::text, b.backend_type),
                'state', b.state, 'since', extract(EPOCH FROM coalesce(b.xact_start, b.backend_start)),
                'statement', left(b.query, 200)
            ) ORDER BY b.xact_start
        )
    FROM pg_stat_activity AS b
    WHERE b.pid = any(pg_blocking_pids(a.pid))) AS blockers
FROM pg_stat_activity AS a
INNER JOIN pg_locks AS l ON a.pid = l.pid AND NOT l.granted
CROSS JOIN
    LATERAL (
        SELECT
            max(extract(EPOCH FROM clock_timestamp() - w.waitstart))::float AS waited,
            array_agg(left(q.query, 200) ORDER BY w.waitstart) AS statements
        FROM pg_locks AS w LEFT JOIN pg_stat_activity AS q ON w.pid = q.pid
        WHERE
            NOT w.granted AND w.mode <> 'ShareUpdateExclusiveLock' AND w.locktype NOT IN ('advisory', 'virtualxid')
            AND a.pid = any(pg_blocking_pids(w.pid))
    ) AS queued
WHERE a.pid = any(%(pids)s) AND l.waitstart IS NOT NULL
