SELECT
    json_build_object(
        'slot', slot_name, 'lost', wal_status = 'lost', 'room', safe_wal_size,
        'kept', pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn), 'idle', extract(EPOCH FROM now() - inactive_since)
    )
FROM pg_replication_slots
WHERE NOT temporary AND (NOT active OR wal_status IN ('unreserved', 'lost'));
