# ArchiveGap: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
# Each keeper finds the gap, and closes it at once.
- interval: 1m
  input_series:
  - series: 'colonnade_backup_gap_timestamp_seconds{server="a"}'
    values: '0x100 6000x100'
  - series: 'colonnade_backup_gap_timestamp_seconds{server="b"}'
    values: '0x104 6240x100'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 100m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 103m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 110m
    exp_samples:
    - labels: '{alertname="ArchiveGap", server="a"}'
      value: 1
    - labels: '{alertname="ArchiveGap", server="b"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 170m
    exp_samples: []
# The other keeper has that WAL: only a gap that stays counts.
- interval: 1m
  input_series:
  - series: 'colonnade_backup_gap{server="b"}'
    values: '0x100 1x80 0x60'
  - series: 'colonnade_backup_gap_timestamp_seconds{server="a"}'
    values: '0x240'
  - series: 'colonnade_backup_gap_timestamp_seconds{server="b"}'
    values: '0x100 6060+60x80 10860x60'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 130m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 170m
    exp_samples:
    - labels: '{alertname="ArchiveGap", server="b"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="ArchiveGap",alertstate="firing"})'
    eval_time: 190m
    exp_samples: []
