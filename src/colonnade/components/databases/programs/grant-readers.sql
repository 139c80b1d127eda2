-- Gives the readers of this database exactly their rights, and writes nothing if they have them.
-- :'readers' is a JSON object. For each role it has a list of tables, or null for all tables of the app.
SET search_path = pg_catalog, pg_temp;
SELECT set_config('colonnade.readers', :'readers', false) AS readers \gset

DO $$
DECLARE
    app regrole := (SELECT datdba FROM pg_database WHERE datname = current_database());
    reader regrole;
    tables jsonb;
    readable oid[];
    change text;
BEGIN
    -- `apply` and the watch of sessions may run this at once, and two GRANTs on one table fail.
    PERFORM pg_advisory_xact_lock(hashtext('colonnade.readers'), 0);

    -- With these functions any role can write, or block the app, without a right to a table.
    FOR change IN
        SELECT format(
            'GRANT EXECUTE ON FUNCTION %1$s TO %2$s; REVOKE EXECUTE ON FUNCTION %1$s FROM PUBLIC',
            oid::regprocedure, app
        )
        FROM pg_proc
        WHERE pronamespace = 'pg_catalog'::regnamespace AND proacl IS NULL
            AND proname ~ '^(lo_creat|lo_from_bytea|pg_logical_emit_message|pg_(try_)?advisory_(xact_)?lock)'
    LOOP
        EXECUTE change;
    END LOOP;

    -- These functions run with their owner's rights. The app keeps them, as do the roles that an import has brought.
    FOR change IN
        SELECT format(
            'GRANT EXECUTE ON ROUTINE %1$s TO %2$s; REVOKE EXECUTE ON ROUTINE %1$s FROM PUBLIC',
            oid::regprocedure,
            (
                SELECT string_agg(oid::regrole::text, ', ') FROM pg_roles
                WHERE oid = app OR NOT rolcanlogin AND oid IN (
                    SELECT refobjid FROM pg_shdepend JOIN pg_database ON pg_database.oid = dbid
                    WHERE datname = current_database()
                )
            )
        )
        FROM pg_proc
        WHERE prosecdef AND has_function_privilege('public', oid, 'EXECUTE')
            AND prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype)
            AND NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = pg_proc.oid AND deptype = 'e'
            )
    LOOP
        EXECUTE change;
    END LOOP;

    FOR reader, tables IN
        SELECT pg_roles.oid, nullif(value, 'null')
        FROM jsonb_each(current_setting('colonnade.readers')::jsonb) JOIN pg_roles ON rolname = key
    LOOP
        readable := ARRAY(
            SELECT pg_class.oid FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
            WHERE relowner = app AND relkind IN ('r', 'p', 'v', 'm', 'S') AND relpersistence <> 't'
                AND (tables IS NULL OR tables ? (nspname || '.' || relname) OR nspname = 'public' AND tables ? relname)
        );
        -- pg_dump reads the sequences of a table too.
        readable := readable || ARRAY(
            SELECT objid FROM pg_depend JOIN pg_sequence ON seqrelid = objid
            WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = ANY (readable)
        );
        FOR change IN
            SELECT format('GRANT USAGE ON SCHEMA %s TO %s', relnamespace::regnamespace, reader)
            FROM pg_class WHERE oid = ANY (readable) AND NOT has_schema_privilege(reader, relnamespace, 'USAGE')
            UNION
            SELECT format('GRANT SELECT ON %s TO %s', oid::regclass, reader)
            FROM pg_class WHERE oid = ANY (readable) AND NOT has_table_privilege(reader, oid, 'SELECT')
            UNION
            SELECT format('REVOKE ALL ON %s FROM %s', oid::regclass, reader)
            FROM pg_class, aclexplode(relacl) WHERE grantee = reader AND oid <> ALL (readable)
        LOOP
            EXECUTE change;
        END LOOP;
    END LOOP;
END $$;
