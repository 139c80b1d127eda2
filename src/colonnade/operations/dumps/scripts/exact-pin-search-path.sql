-- Changes the functions of the copy beside, so that indexes which call them can be built.
-- exact-finish.sql takes the change back in the loaded database.

-- A load has an empty search_path. Each function gets the app's, after its own schema if that is a tenant's.
-- The schema :'marker' does not exist, and marks the setting.
WITH paths AS (
    SELECT
        setdatabase,
        setrole,
        unnest(setconfig) AS setting
    FROM pg_db_role_setting
),

app AS (
    SELECT coalesce(substr(p.setting, length('search_path=') + 1), '"$user", public') AS search_path
    FROM pg_database AS d
    LEFT JOIN paths AS p
        ON starts_with(p.setting, 'search_path=') AND p.setrole IN (0, d.datdba) AND p.setdatabase IN (0, d.oid)
    WHERE d.datname = current_database()
    ORDER BY p.setrole = 0, p.setdatabase = 0
    LIMIT 1
)

UPDATE pg_proc
SET
    proconfig = array_append(proconfig, 'search_path=' || concat_ws(
        ', ',
        CASE
            WHEN array_position(string_to_array(app.search_path, ', '), pronamespace::regnamespace::text) IS NULL
                THEN pronamespace::regnamespace::text
        END,
        app.search_path,
        :'marker'
    ))
FROM app
WHERE
    prokind = 'f' AND proowner IN (
        SELECT pg_roles.oid FROM pg_roles
        WHERE NOT pg_roles.rolsuper
    )
    AND NOT EXISTS (
        SELECT 1 FROM unnest(proconfig) AS setting
        WHERE starts_with(setting, 'search_path=')
    );

-- They would hold for pg_dump too. Those of other databases and roles stay for the export of the next database.
DELETE FROM pg_db_role_setting
USING pg_database AS d
WHERE
    d.datname = current_database() AND pg_db_role_setting.setdatabase IN (0, d.oid)
    AND pg_db_role_setting.setrole IN (0, session_user::regrole);
