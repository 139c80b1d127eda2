# TwoPrimaries: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'patroni_primary{server="a",job="patroni/rest"}'
    values: '1x29'
  - series: 'patroni_primary{server="b",job="patroni/rest"}'
    values: '0x5 1x11 0x11'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="TwoPrimaries",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="TwoPrimaries",alertstate="firing"})'
    eval_time: 100s
    exp_samples:
    - labels: '{alertname="TwoPrimaries"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="TwoPrimaries",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
# The monitor has crashed with a, and has no end for the series from before.
- interval: 10s
  input_series:
  - series: 'patroni_primary{server="a"}'
    values: '1x5'
  - series: 'patroni_primary{server="b"}'
    values: '_x6 1x23'
  promql_expr_test:
  - expr: 'count_over_time(ALERTS{alertname="TwoPrimaries",alertstate="firing"}[5m])'
    eval_time: 290s
    exp_samples: []
