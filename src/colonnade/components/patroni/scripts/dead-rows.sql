-- Autovacuum comes when a fifth of a table is dead.
SELECT json_build_object('database', current_database(), 'table', relid::regclass, 'dead', n_dead_tup)
FROM
    pg_stat_user_tables
WHERE
    n_dead_tup > 100000 AND n_dead_tup > n_live_tup
    AND coalesce(greatest(last_vacuum, last_autovacuum), '-infinity') < now() - interval '1 day';
