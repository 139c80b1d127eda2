-- Ends the open transactions on a replica if replay waits for any.
-- pg_blocking_pids does not name the sessions for which replay waits.
SELECT count(pg_terminate_backend(reader.pid))
FROM pg_stat_activity AS reader, pg_stat_activity AS replay
WHERE
    replay.backend_type = 'startup'
    AND (replay.wait_event_type IN ('Lock', 'BufferPin') OR replay.wait_event LIKE 'RecoveryConflict%')
    AND reader.backend_type = 'client backend' AND reader.xact_start IS NOT NULL AND reader.pid <> pg_backend_pid()
    AND pg_is_in_recovery();
