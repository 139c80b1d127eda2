# BackupFailed: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
- interval: 1m
  input_series:
  - series: 'colonnade_backup_failed{server="a"}'
    values: '0x60'
  - series: 'colonnade_backup_failed{server="b"}'
    values: '0x10 1x20 0x20'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupFailed",alertstate="firing"})'
    eval_time: 10m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupFailed",alertstate="firing"})'
    eval_time: 15m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupFailed",alertstate="firing"})'
    eval_time: 25m
    exp_samples:
    - labels: '{alertname="BackupFailed", server="b"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupFailed",alertstate="firing"})'
    eval_time: 35m
    exp_samples: []
