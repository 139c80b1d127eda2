-- When an app has no connection left: ends the quarter of them that its workers have left unused for longest.
-- A connection that listens or holds an advisory lock is in use.
WITH connections AS (
    SELECT a.*
    FROM pg_stat_activity AS a
    WHERE a.usename = :'app' AND a.backend_type = 'client backend'
),

allowed AS (
    SELECT r.rolconnlimit AS most
    FROM pg_roles AS r
    WHERE r.rolname = :'app' AND r.rolconnlimit > 0
),

unused AS MATERIALIZED (
    SELECT c.pid
    FROM connections AS c
    WHERE
        (SELECT count(*) FROM connections) >= (SELECT allowed.most FROM allowed)
        AND starts_with(c.application_name, :'workers')
        AND c.state = 'idle' AND c.state_change < now() - interval '10 seconds' AND c.query !~* '^\s*LISTEN\M'
        AND NOT EXISTS (
            SELECT 1 FROM pg_locks AS l
            WHERE l.pid = c.pid
        )
    ORDER BY c.state_change
    LIMIT (SELECT allowed.most / 4 FROM allowed)
)

SELECT pg_terminate_backend(pid) AS has_ended FROM unused
