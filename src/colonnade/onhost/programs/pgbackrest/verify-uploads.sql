-- Fails unless a thousand pieces of uploaded files, chosen by chance, have their content in this database.
DO $$
DECLARE lost int;
BEGIN
    -- Without this table the content is in a bucket.
    IF to_regclass('jfs_blob') IS NOT NULL THEN
        SELECT count(*) INTO lost
        FROM jfs_setting,
            (SELECT chunkid AS chunk, size AS bytes FROM jfs_chunk_ref
                WHERE refs > 0 AND size > 0 ORDER BY random() LIMIT 1000) AS piece,
            generate_series(0, (bytes - 1) / 1048576) AS block,
            LATERAL (SELECT least(bytes - block * 1048576, 1048576) AS length) AS expected
        WHERE name = 'format' AND NOT EXISTS (
            SELECT FROM jfs_blob WHERE octet_length(data) = length AND key = convert_to(
                format('%s/chunks/%s/%s/%s_%s_%s',
                    value::json ->> 'Name', chunk / 1000000, chunk / 1000, chunk, block, length), 'UTF8'));
        IF lost > 0 THEN
            RAISE EXCEPTION '% pieces of uploaded files have no content', lost;
        END IF;
    END IF;
END $$;
