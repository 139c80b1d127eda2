# ArchiveBehind: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_backup_archived_timestamp_seconds{server="a"}'
    values: '0+10x100 1000x249 3510+10x100'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveBehind",alertstate="firing"})'
    eval_time: 1000s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveBehind",alertstate="firing"})'
    eval_time: 3000s
    exp_samples:
    - labels: '{alertname="ArchiveBehind"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveBehind",alertstate="firing"})'
    eval_time: 4000s
    exp_samples: []
# One keeper does not hide the other.
- interval: 1m
  input_series:
  - series: 'colonnade_backup_archived_timestamp_seconds{server="a"}'
    values: '0+60x60'
  - series: 'colonnade_backup_archived_timestamp_seconds{server="b"}'
    values: '0x60'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveBehind",alertstate="firing"})'
    eval_time: 40m
    exp_samples:
    - labels: '{alertname="ArchiveBehind", server="b"}'
      value: 1
