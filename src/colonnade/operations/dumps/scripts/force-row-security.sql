-- :'force' is FORCE or NO FORCE, and :'tables' is a JSON list of IDs. A mask may have dropped some of these tables.
SELECT format('ALTER TABLE %s %s ROW LEVEL SECURITY', oid::regclass, :'force')
FROM pg_class
WHERE :'tables'::jsonb @> to_jsonb(oid::bigint) \gexec
