-- The functions and relations through which a SELECT can write. Objects of users have an OID of 16384 or more.
SELECT p.proname AS writer
FROM pg_proc AS p INNER JOIN pg_language AS l ON p.prolang = l.oid
WHERE
    -- A function that is not volatile can still call one that is.
    (p.provolatile = 'v' OR (p.oid >= 16384 AND l.lanname NOT IN ('c', 'internal')))
    AND p.prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype, 'tsm_handler'::regtype)
    AND (p.oid >= 16384 OR p.proname !~ '^(pg_(try_)?advisory_|pg_sleep|set_config|clock_timestamp|pg_is_in_recovery)')
UNION
SELECT c.relname AS writer FROM pg_class AS c
WHERE c.oid >= 16384 AND (c.relkind IN ('v', 'f') OR c.relrowsecurity)
