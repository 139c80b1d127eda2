# BackupStorageDown: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_backup_storage_up{server="a"}'
    values: '1x5 0x120 1x20'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="BackupStorageDown",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="BackupStorageDown",alertstate="firing"})'
    eval_time: 1200s
    exp_samples:
    - labels: '{alertname="BackupStorageDown"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="BackupStorageDown",alertstate="firing"})'
    eval_time: 1350s
    exp_samples: []
# One keeper does not hide the other.
- interval: 1m
  input_series:
  - series: 'colonnade_backup_storage_up{server="a"}'
    values: '1x60'
  - series: 'colonnade_backup_storage_up{server="b"}'
    values: '0x60'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="BackupStorageDown",alertstate="firing"})'
    eval_time: 20m
    exp_samples:
    - labels: '{alertname="BackupStorageDown", server="b"}'
      value: 1
