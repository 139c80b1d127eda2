SELECT
    token,
    server,
    ended IS NULL AS is_active,
    to_char(point AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS') AS due
FROM colonnade.runs
WHERE job = %(job)s
ORDER BY point DESC LIMIT 1
