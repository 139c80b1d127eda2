-- Whether the subscription :'name' has received the old database's WAL up to :'position'.
SELECT latest_end_lsn >= :'position'
FROM pg_stat_subscription
WHERE relid IS NULL AND pid IS NOT NULL AND subname = :'name';
