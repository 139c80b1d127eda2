-- The processes of this app's migration from this server: they have the guard's certificate, but not its name.
-- noqa: disable=RF02
SELECT a.pid
FROM pg_stat_activity AS a INNER JOIN pg_stat_ssl AS s ON a.pid = s.pid
WHERE
    a.usename = any(%(roles)s) AND a.application_name <> current_setting('application_name')
    AND s.client_dn = (
        SELECT own.client_dn FROM pg_stat_ssl AS own
        WHERE own.pid = pg_backend_pid()
    )
