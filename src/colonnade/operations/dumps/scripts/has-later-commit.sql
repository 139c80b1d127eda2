-- Whether the subscription :'name' has applied a transaction that the old database committed after :'position'.
SELECT origin.remote_lsn > :'position'
FROM pg_subscription AS own
INNER JOIN pg_replication_origin_status AS origin ON origin.external_id = 'pg_' || own.oid
WHERE own.subname = :'name';
