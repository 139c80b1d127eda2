-- Fails inside a transaction that an earlier statement has begun. psql would roll that back at its end, and succeed.
DO $$
BEGIN
    IF pg_catalog.now() <> pg_catalog.statement_timestamp() THEN
        RAISE 'the SQL ends inside a transaction: COMMIT is missing';
    END IF;
END $$;
