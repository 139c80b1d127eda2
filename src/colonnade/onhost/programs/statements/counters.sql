SELECT
    coalesce(json_object_agg(
        concat_ws(' ', s.dbid, s.userid, s.queryid, s.stats_since),
        json_build_array(s.calls, round(s.total_exec_time), d.datname, left(s.query, 1000))
    ), '{}') AS counters
FROM pg_stat_statements(:with_texts) AS s INNER JOIN pg_database AS d ON s.dbid = d.oid
WHERE s.toplevel AND s.userid = d.datdba AND d.datname <> 'postgres'
