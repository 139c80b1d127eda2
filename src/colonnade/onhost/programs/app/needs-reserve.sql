-- Returns the app's reserve role if that has more free connections than the app's own role.
-- noqa: disable=RF02
WITH accounts AS (
    SELECT
        login_role.oid,
        login_role.rolname,
        login_role.rolconnlimit - count(activity.pid) AS unused
    FROM pg_roles AS login_role
    LEFT JOIN pg_stat_activity AS activity
        ON login_role.oid = activity.usesysid AND activity.backend_type = 'client backend'
    WHERE login_role.rolconnlimit > 0
    GROUP BY login_role.oid, login_role.rolname, login_role.rolconnlimit
)

SELECT reserve.rolname
FROM accounts AS app
INNER JOIN accounts AS reserve ON app.unused < reserve.unused
WHERE
    app.rolname = %(app)s AND reserve.rolname = %(reserve)s
    -- The reserve lacks what ALTER ROLE has set for the app. With another search_path it would change other tables.
    AND NOT EXISTS (
        SELECT 1 FROM pg_db_role_setting AS changed, unnest(changed.setconfig) AS item (setting)
        WHERE changed.setrole = app.oid AND item.setting !~ '^(pg_stat_statements[.]|[a-z_]+_(timeout|mem)=)'
    )
