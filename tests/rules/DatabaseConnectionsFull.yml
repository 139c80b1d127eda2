# DatabaseConnectionsFull: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'pg_stat_activity_count{server="a",datname="web",state="idle"}'
    values: '10x5 800x39 10x11'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="DatabaseConnectionsFull",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="DatabaseConnectionsFull",alertstate="firing"})'
    eval_time: 400s
    exp_samples:
    - labels: '{alertname="DatabaseConnectionsFull", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="DatabaseConnectionsFull",alertstate="firing"})'
    eval_time: 500s
    exp_samples: []
