-- The connections of an app's workers whose query or idle transaction has outlasted its request.
-- A query whose rows are still being transferred belongs to a download or an upload.
SELECT
    pid,
    application_name,
    CASE WHEN state = 'active' THEN 'a query' ELSE 'an idle transaction' END || ' has outlasted timeout' AS reason,
    pg_terminate_backend(pid) AS has_ended
FROM pg_stat_activity
WHERE
    usename = %(app)s AND starts_with(application_name, %(workers)s) AND backend_type = 'client backend'
    AND state_change < now() - make_interval(secs => %(timeout)s)
    AND (
        starts_with(state, 'idle in transaction')
        OR (state = 'active' AND wait_event_type IS DISTINCT FROM 'Client' AND query !~* '^\s*COPY\M')
    )
