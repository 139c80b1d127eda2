-- Whether this replica receives WAL from the server that its settings name.
SELECT count(*) > 0
FROM pg_stat_wal_receiver
WHERE status = 'streaming' AND sender_host = any(regexp_split_to_array(current_setting('primary_conninfo'), '[ ="'']'));
