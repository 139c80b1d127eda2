INSERT INTO colonnade.runs (job, point, server, token)
SELECT
    %(job)s,
    to_timestamp(%(point)s) AS due,
    %(server)s,
    %(token)s
WHERE
    NOT EXISTS (
        SELECT 1 FROM colonnade.runs
        -- A time in the future is of a clock that was ahead, and keeps no other time from running.
        WHERE job = %(job)s AND point BETWEEN to_timestamp(%(point)s) AND greatest(now(), to_timestamp(%(point)s))
    )
    AND NOT EXISTS (
        SELECT 1 FROM colonnade.runs
        WHERE
            job = %(job)s AND ended IS NULL
            AND alive > now() - make_interval(secs => %(silence)s)
    )
