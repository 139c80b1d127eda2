SELECT
    slot_name,
    pg_terminate_backend(active_pid) AS ended,
    pg_sleep(0.05) AS slept,
    pg_drop_replication_slot(slot_name) AS dropped
FROM pg_replication_slots
WHERE slot_type = 'physical' AND invalidation_reason IS NOT NULL
