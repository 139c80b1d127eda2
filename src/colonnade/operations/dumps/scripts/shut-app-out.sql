-- Ends all sessions in the database :"app". From then on, only superusers can connect to it.
SELECT format('ALTER DATABASE %I CONNECTION LIMIT 0', :'app') \gexec
SELECT count(pg_terminate_backend(pid)) AS ended FROM pg_stat_activity
WHERE datname = :'app' \gset
