# StandbyBehind: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_standby_replayed_timestamp_seconds{server="a"}'
    values: '1+10x9 100x49 600+10x19'
  - series: 'colonnade_standby_active{server="a"}'
    values: '1x80'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="StandbyBehind",alertstate="firing"})'
    eval_time: 350s
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="StandbyBehind",alertstate="firing"})'
    eval_time: 520s
    exp_samples:
    - labels: '{alertname="StandbyBehind", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="StandbyBehind",alertstate="firing"})'
    eval_time: 660s
    exp_samples: []
# After a restore in production it does not wait until the commit is old.
- interval: 10s
  input_series:
  - series: 'colonnade_standby_replayed_timestamp_seconds{server="a"}'
    values: '1x20'
  - series: 'colonnade_standby_diverged{server="a"}'
    values: '1x20'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="StandbyBehind",alertstate="firing"})'
    eval_time: 100s
    exp_samples:
    - labels: '{alertname="StandbyBehind"}'
      value: 1
