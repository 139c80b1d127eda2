# ArchiveRefusesWal: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
# Another history.
- interval: 1m
  input_series:
  - series: 'colonnade_backup_other_history{server="a"}'
    values: '0x20 1x30 0x30'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 25m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 45m
    exp_samples:
    - labels: '{alertname="ArchiveRefusesWal"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 70m
    exp_samples: []
# Every attempt fails.
- interval: 1m
  input_series:
  - series: 'pg_stat_archiver_failed_count{server="a"}'
    values: '0x20 3+3x30 93x30'
  - series: 'pg_stat_archiver_archived_count{server="a"}'
    values: '0+1x20 20x30 21+1x30'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 25m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 45m
    exp_samples:
    - labels: '{alertname="ArchiveRefusesWal"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 70m
    exp_samples: []
# A busy archiver fails now and then.
- interval: 1m
  input_series:
  - series: 'pg_stat_archiver_failed_count{server="a"}'
    values: '0x20 3+3x30 93x30'
  - series: 'pg_stat_archiver_archived_count{server="a"}'
    values: '0+1x80'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 25m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 45m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 70m
    exp_samples: []
# BackupStorageDown says it.
- interval: 1m
  input_series:
  - series: 'pg_stat_archiver_failed_count{server="a"}'
    values: '0x20 3+3x30 93x30'
  - series: 'pg_stat_archiver_archived_count{server="a"}'
    values: '0+1x20 20x30 21+1x30'
  - series: 'colonnade_backup_storage_up{server="a"}'
    values: '0x80'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 25m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 45m
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="ArchiveRefusesWal",alertstate="firing"})'
    eval_time: 70m
    exp_samples: []
