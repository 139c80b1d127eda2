-- The first eight hexadecimal digits of a WAL file's name are the timeline being written. The control file's is not
-- asked: after a promotion it is the old one until the first checkpoint.
INSERT INTO colonnade_drill.primaries VALUES ($1)
RETURNING ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::int AS timeline
