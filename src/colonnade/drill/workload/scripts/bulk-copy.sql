-- Copies :rows rows. Like an index build or VACUUM, it does not wait for replicas.
-- noqa: disable=AM04,AM09
SET LOCAL synchronous_commit = local;
SET LOCAL lock_timeout = '5s';
TRUNCATE colonnade_drill.bulk;
INSERT INTO colonnade_drill.bulk SELECT * FROM colonnade_drill.data LIMIT :rows
