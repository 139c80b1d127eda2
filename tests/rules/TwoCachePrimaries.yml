# TwoCachePrimaries: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'redis_instance_info{server="a",app="web",role="master"}'
    values: '1x29'
  - series: 'redis_instance_info{server="b",app="web",role="master"}'
    values: '_x5 1x11 stale _x12'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="TwoCachePrimaries",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="TwoCachePrimaries",alertstate="firing"})'
    eval_time: 150s
    exp_samples:
    - labels: '{alertname="TwoCachePrimaries"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="TwoCachePrimaries",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
# The monitor has crashed with a, and has no end for the series from before.
- interval: 10s
  input_series:
  - series: 'redis_instance_info{server="a",app="web",role="master"}'
    values: '1x5'
  - series: 'redis_instance_info{server="b",app="web",role="master"}'
    values: '_x6 1x23'
  promql_expr_test:
  - expr: 'count_over_time(ALERTS{alertname="TwoCachePrimaries",alertstate="firing"}[5m])'
    eval_time: 290s
    exp_samples: []
