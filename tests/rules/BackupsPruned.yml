# BackupsPruned: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
- interval: 1m
  input_series:
  - series: 'colonnade_backup_pruned_timestamp_seconds{server="a"}'
    values: '_x10 600x1500'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupsPruned",alertstate="firing"})'
    eval_time: 5m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupsPruned",alertstate="firing"})'
    eval_time: 15m
    exp_samples:
    - labels: '{alertname="BackupsPruned", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupsPruned",alertstate="firing"})'
    eval_time: 23h
    exp_samples:
    - labels: '{alertname="BackupsPruned", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupsPruned",alertstate="firing"})'
    eval_time: 25h
    exp_samples: []
