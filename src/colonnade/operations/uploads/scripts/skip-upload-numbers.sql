-- JuiceFS numbers files, content and mounts as they come. An earlier state would use numbers again for which servers
-- have other content in their caches. No site uses a thousand million between a moment and its restore.
DO $$ BEGIN
    UPDATE jfs_counter SET value = value + 1000000000 WHERE name IN ('nextInode', 'nextChunk', 'nextSession');
-- The state may be from before the first upload.
EXCEPTION WHEN undefined_table THEN NULL; END $$;
