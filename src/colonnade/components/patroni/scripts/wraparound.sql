-- Vacuum can freeze no row that one of these may still read.
-- noqa: disable=RF02,AL03
SELECT
    json_build_object('age', (
        SELECT max(greatest(age(datfrozenxid), mxid_age(datminmxid)))
        FROM pg_database
    ), 'holder', holder, 'held', held)
FROM (
    SELECT
        'none',
        0
    UNION ALL
    SELECT
        format('process %s of %s, whose transaction began on %s', pid, usename, xact_start::date),
        greatest(age(backend_xid), age(backend_xmin))
    FROM pg_stat_activity
    WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()
    UNION ALL
    SELECT
        format('prepared transaction %s', gid),
        age(transaction)
    FROM pg_prepared_xacts
    UNION ALL
    SELECT
        format('replication slot %s', slot_name),
        greatest(age(xmin), age(catalog_xmin))
    FROM pg_replication_slots
    UNION ALL
    SELECT
        format('a query on %s', application_name),
        age(backend_xmin)
    FROM pg_stat_replication
) AS holders (holder, held)
WHERE held IS NOT NULL
ORDER BY held DESC LIMIT 1;
