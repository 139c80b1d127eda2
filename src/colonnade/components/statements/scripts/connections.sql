-- What each connection to an app's database does: a line of JSON for each.
-- With the name of an app, only its database counts, and no superuser: an operator's statements can hold passwords.
SELECT
    json_build_object(
        'is_on_replica', pg_is_in_recovery(),
        'database', activity.datname,
        'pid', activity.pid,
        'role', activity.usename,
        'limit', login_role.rolconnlimit,
        'unit', coalesce(nullif(activity.application_name, ''), split_part(tls.client_dn, 'CN=', 2), ''),
        'state', coalesce(activity.state, 'starting'),
        'seconds', round(extract(EPOCH FROM clock_timestamp() - coalesce(activity.state_change, now())), 1),
        'query', left(activity.query, 1000),
        'awaits_replica', activity.wait_event IS NOT DISTINCT FROM 'SyncRep',
        'waits_for', CASE WHEN activity.wait_event_type = 'Lock' THEN pg_blocking_pids(activity.pid) ELSE '{}' END
    ) AS connection_json
FROM pg_stat_activity AS activity
INNER JOIN pg_roles AS login_role ON activity.usesysid = login_role.oid
LEFT JOIN pg_stat_ssl AS tls ON activity.pid = tls.pid
WHERE
    activity.backend_type = 'client backend' AND activity.datname <> 'postgres'
    AND (:'app' = '' OR (activity.datname = :'app' AND NOT login_role.rolsuper));
