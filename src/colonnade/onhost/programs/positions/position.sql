-- managed by colonnade: change colonnade.toml and apply, not this file
-- A replica streams a timeline only if all that it has replayed is in that timeline's history.
PREPARE wal_position AS
SELECT
    'replica' AS server_role,
    received_tli AS timeline,
    pg_last_wal_replay_lsn() - '0/0' AS lsn,
    NULL AS inserted
FROM pg_stat_wal_receiver
WHERE status = 'streaming'
UNION ALL
SELECT
    'primary' AS server_role,
    ('x' || left(pg_walfile_name(pg_current_wal_flush_lsn()), 8))::bit(32)::int AS timeline,
    pg_current_wal_flush_lsn() - '0/0' AS lsn,
    pg_current_wal_insert_lsn() - '0/0' AS inserted
WHERE NOT pg_is_in_recovery();
