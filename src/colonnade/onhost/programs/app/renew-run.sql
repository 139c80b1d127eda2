UPDATE colonnade.runs AS own SET alive = now()
WHERE
    own.token = %(token)s
    AND NOT EXISTS (
        SELECT 1 FROM colonnade.runs AS later
        WHERE later.job = own.job AND later.point > own.point
    )
RETURNING own.token
