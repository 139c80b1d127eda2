-- noqa: disable=RF02
SELECT
    lease.holder,
    lease.server,
    lease.renewals,
    lease.released_in,
    concat(extract(EPOCH FROM pg_postmaster_start_time()), '/', db.oid) AS era
FROM colonnade.leases AS lease, pg_database AS db
WHERE lease.process = %(process)s AND db.datname = current_database()
