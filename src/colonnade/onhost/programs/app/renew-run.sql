UPDATE colonnade.runs AS own SET alive = now()
WHERE
    own.token = %(token)s
    AND NOT EXISTS (
        SELECT 1 FROM colonnade.runs AS later
        WHERE
            later.job = own.job AND later.point > own.point
            -- A later time can have run earlier, by a clock that was ahead.
            AND (
                own.alive <= now() - make_interval(secs => %(silence)s)
                OR (later.ended IS NULL AND later.alive > own.alive)
            )
    )
RETURNING own.token
