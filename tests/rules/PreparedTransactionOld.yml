# PreparedTransactionOld: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'pg_prepared_xacts_oldest_seconds{server="a",datname="web"}'
    values: '3500+10x23 stale'
  promql_expr_test:
  - expr: 'count by (alertname, datname) (ALERTS{alertname="PreparedTransactionOld",alertstate="firing"})'
    eval_time: 100s
    exp_samples: []
  - expr: 'count by (alertname, datname) (ALERTS{alertname="PreparedTransactionOld",alertstate="firing"})'
    eval_time: 190s
    exp_samples:
    - labels: '{alertname="PreparedTransactionOld", datname="web"}'
      value: 1
  - expr: 'count by (alertname, datname) (ALERTS{alertname="PreparedTransactionOld",alertstate="firing"})'
    eval_time: 260s
    exp_samples: []
