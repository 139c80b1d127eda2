-- Statistics have samples of real values, and ANALYZE keeps the old ones of a table that has become empty.
-- VACUUM waits for an automatic ANALYZE that may have read a table before the mask.
VACUUM;
DELETE FROM pg_statistic;
DELETE FROM pg_statistic_ext_data;
ANALYZE;
