-- When an app is about to run out of connections: the quarter of them that its workers have left unused for longest.
-- A connection that listens or holds an advisory lock is in use.
WITH connections AS (
    SELECT a.*
    FROM pg_stat_activity AS a
    WHERE a.usename = %(app)s AND a.backend_type = 'client backend'
),

crowded AS (
    SELECT r.rolconnlimit * %(crowded_percent)s / 100 AS threshold
    FROM pg_roles AS r
    WHERE r.rolname = %(app)s AND r.rolconnlimit > 0
),

unused AS MATERIALIZED (
    SELECT
        c.pid,
        c.application_name
    FROM connections AS c
    WHERE
        (SELECT count(*) FROM connections) >= (SELECT crowded.threshold FROM crowded)
        AND starts_with(c.application_name, %(workers)s)
        AND c.state = 'idle' AND c.state_change < now() - interval '10 seconds' AND c.query !~* '^\s*LISTEN\M'
        AND NOT EXISTS (
            SELECT 1 FROM pg_locks AS l
            WHERE l.pid = c.pid
        )
    ORDER BY c.state_change
    LIMIT (SELECT crowded.threshold / 4 FROM crowded)
)

SELECT
    pid,
    application_name,
    'it is unused, and the app has few connections left' AS reason,
    pg_terminate_backend(pid) AS has_ended
FROM unused
