# StandbyOutdated: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_standby_outdated{server="a"}'
    values: '0x5 1x400 0x20'
  - series: 'colonnade_standby_active{server="a"}'
    values: '1x430'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="StandbyOutdated",alertstate="firing"})'
    eval_time: 1800s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="StandbyOutdated",alertstate="firing"})'
    eval_time: 3900s
    exp_samples:
    - labels: '{alertname="StandbyOutdated"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="StandbyOutdated",alertstate="firing"})'
    eval_time: 4200s
    exp_samples: []
