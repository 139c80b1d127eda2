-- This server's run if this transaction has renewed it. Otherwise the run that is in its way.
SELECT
    token,
    server,
    ended IS NULL AS is_active,
    to_char(point AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS') AS due
FROM colonnade.runs
WHERE job = %(job)s AND (token <> %(token)s OR alive = now())
ORDER BY token = %(token)s DESC, point <= greatest(now(), to_timestamp(%(point)s)) DESC, point DESC LIMIT 1
