DELETE FROM colonnade.runs
WHERE
    job = %(job)s
    AND point < (
        SELECT r.point FROM colonnade.runs AS r
        WHERE r.job = %(job)s AND r.point <= now()
        ORDER BY r.point DESC LIMIT 1 OFFSET 99
    )
