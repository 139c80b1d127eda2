-- The connection to end, unless it has gone on to another statement since it was judged.
SELECT pid
FROM pg_stat_activity
WHERE pid = %(pid)s AND state_change = %(since)s::timestamptz
