-- Returns the app's reserve role if that has more free connections than the app's own role.
WITH accounts AS (
    SELECT
        account.oid,
        account.rolname,
        account.rolconnlimit - count(activity.pid) AS unused
    FROM pg_roles AS account
    LEFT JOIN pg_stat_activity AS activity
        ON account.oid = activity.usesysid AND activity.backend_type = 'client backend'
    WHERE account.rolconnlimit > 0
    GROUP BY account.oid, account.rolname, account.rolconnlimit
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
