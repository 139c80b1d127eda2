SELECT a.pid FROM pg_stat_activity AS a INNER JOIN pg_stat_ssl AS s ON a.pid = s.pid
WHERE a.usename = %(app)s AND s.client_dn LIKE '%%CN=migrations@%%' AND a.wait_event_type = 'Lock'
