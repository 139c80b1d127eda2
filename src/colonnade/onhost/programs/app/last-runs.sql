SELECT
    job,
    extract(EPOCH FROM max(alive)) AS last_seen,
    extract(EPOCH FROM max(ended) FILTER (WHERE status = 0)) AS succeeded,
    extract(EPOCH FROM max(alive) FILTER (
        WHERE status <> 0 OR (ended IS NULL AND alive < now() - make_interval(secs => %(silence)s))
    )) AS failed
FROM colonnade.runs
WHERE alive <= clock_timestamp()
GROUP BY job
