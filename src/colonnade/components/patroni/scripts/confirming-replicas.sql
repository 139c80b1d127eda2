SELECT CASE
    WHEN current_setting('synchronous_standby_names') = '' THEN 'asynchronous'
    WHEN
        EXISTS (
            SELECT FROM pg_stat_replication
            WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')
        )
        THEN 'confirmed'
    ELSE 'unconfirmed'
END;
