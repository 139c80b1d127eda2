# DatabaseCorrupt: quiet while all is well, fires with server and file, and is over when the mark is gone.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_postgres_corrupt{server="a"}'
    values: '0x5 stale _x4 0x5'
  - series: 'colonnade_postgres_corrupt{server="a",file="base/5/16384"}'
    values: '_x6 1x4 stale'
  promql_expr_test:
  - expr: 'count by (alertname, server, file) (ALERTS{alertname="DatabaseCorrupt",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, server, file) (ALERTS{alertname="DatabaseCorrupt",alertstate="firing"})'
    eval_time: 90s
    exp_samples:
    - labels: '{alertname="DatabaseCorrupt", server="a", file="base/5/16384"}'
      value: 1
  - expr: 'count by (alertname, server, file) (ALERTS{alertname="DatabaseCorrupt",alertstate="firing"})'
    eval_time: 140s
    exp_samples: []
