# TransactionOld: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'pg_stat_activity_max_tx_duration{server="b",datname="web",backend_type="client backend",wait_event="ClientRead"}'
    values: '3500+10x13 stale'
  - series: 'pg_stat_activity_max_tx_duration{server="b",datname="web",backend_type="client backend",wait_event="DataFileRead"}'
    values: '_x14 3640+10x9 stale'
  - series: 'pg_stat_activity_max_tx_duration{server="a",datname="web",backend_type="autovacuum worker"}'
    values: '9000+10x30'
  promql_expr_test:
  - expr: 'count by (alertname, server, datname) (ALERTS{alertname="TransactionOld",alertstate="firing"})'
    eval_time: 100s
    exp_samples: []
  - expr: 'count by (alertname, server, datname) (ALERTS{alertname="TransactionOld",alertstate="firing"})'
    eval_time: 190s
    exp_samples:
    - labels: '{alertname="TransactionOld", server="b", datname="web"}'
      value: 1
  - expr: 'count by (alertname, server, datname) (ALERTS{alertname="TransactionOld",alertstate="firing"})'
    eval_time: 260s
    exp_samples: []
