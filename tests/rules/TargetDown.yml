# TargetDown: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'up{job="exporters/node",instance="a:9100",server="a",component="exporters",roles="db"}'
    values: '1x29'
  - series: 'up{job="patroni/rest",instance="a:8008",server="a",component="patroni",roles="db"}'
    values: '1x5 0x11 1x11'
  promql_expr_test:
  - expr: 'count by (alertname, server, job) (ALERTS{alertname="TargetDown",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, server, job) (ALERTS{alertname="TargetDown",alertstate="firing"})'
    eval_time: 130s
    exp_samples:
    - labels: '{alertname="TargetDown", server="a", job="patroni/rest"}'
      value: 1
  - expr: 'count by (alertname, server, job) (ALERTS{alertname="TargetDown",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
# A lost server, whose Patroni answers half a minute after its return.
- interval: 10s
  input_series:
  - series: 'up{job="exporters/node",instance="a:9100",server="a",component="exporters",roles="db"}'
    values: '1x5 0x11 1x11'
  - series: 'up{job="patroni/rest",instance="a:8008",server="a",component="patroni",roles="db"}'
    values: '1x5 0x14 1x8'
  promql_expr_test:
  - expr: 'count_over_time(ALERTS{alertname="TargetDown",alertstate="firing"}[5m])'
    eval_time: 290s
    exp_samples: []
