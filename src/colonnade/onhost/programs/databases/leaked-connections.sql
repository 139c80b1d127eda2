-- When an app is about to run out of connections: the quarter of them that its workers have left unused for longest.
-- A connection that listens or holds an advisory lock is in use.
WITH connections AS (
    SELECT a.*
    FROM pg_stat_activity AS a
    WHERE a.usename = %(app)s AND a.backend_type = 'client backend'
),

unused AS MATERIALIZED (
    SELECT
        c.pid,
        c.application_name
    FROM connections AS c
    WHERE
        (SELECT count(*) FROM connections) >= %(crowded)s
        AND starts_with(c.application_name, %(workers)s)
        AND c.state = 'idle' AND c.state_change < now() - interval '10 seconds' AND c.query !~* '^\s*LISTEN\M'
        AND NOT EXISTS (
            SELECT 1 FROM pg_locks AS l
            WHERE l.pid = c.pid
        )
    ORDER BY c.state_change
    LIMIT %(crowded)s / 4
)

SELECT
    pid,
    application_name,
    'it is unused, and the app has few connections left' AS reason,
    pg_terminate_backend(pid) AS has_ended
FROM unused
