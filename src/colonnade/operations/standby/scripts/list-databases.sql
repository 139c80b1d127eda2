-- Prints the fields of `Listed` for each database, the largest first.
-- noqa: disable=RF02,ST06
SELECT
    json_build_object(
        'name', datname,
        'owner', rolname,
        'can_log_in', rolcanlogin,
        'statements', array_remove(ARRAY[
            CASE WHEN datname <> 'postgres' THEN concat(
                format('CREATE DATABASE %I TEMPLATE template0 OWNER %I', datname, rolname),
                format(' ENCODING %L LC_COLLATE %L LC_CTYPE %L', pg_encoding_to_char(encoding), datcollate, datctype),
                CASE datlocprovider
                    WHEN 'i' THEN format(' LOCALE_PROVIDER icu ICU_LOCALE %L', datlocale)
                    WHEN 'b' THEN format(' LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', datlocale)
                END,
                ' ICU_RULES ' || quote_literal(daticurules)
            ) END,
            CASE WHEN datacl IS NOT NULL THEN format('REVOKE ALL ON DATABASE %I FROM PUBLIC', datname) END
        ], NULL) || array(
            SELECT
                format(
                    'GRANT %s ON DATABASE %I TO %s %s', privilege_type, datname,
                    coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'),
                    CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END
                )
            FROM aclexplode(datacl)
        )
    ) AS listed
FROM pg_database
INNER JOIN pg_roles ON datdba = pg_roles.oid
-- -2: a DROP DATABASE was interrupted.
WHERE datname NOT IN ('template0', 'template1') AND datconnlimit <> -2
ORDER BY pg_database_size(pg_database.oid) DESC;
