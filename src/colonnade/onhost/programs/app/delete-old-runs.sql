DELETE FROM colonnade.runs
WHERE
    job = %(job)s
    AND point < (
        SELECT r.point FROM colonnade.runs AS r
        WHERE r.job = %(job)s
        ORDER BY r.point DESC LIMIT 1 OFFSET 99
    )
