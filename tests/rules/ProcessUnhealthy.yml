# ProcessUnhealthy: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_process_healthy{server="a",app="web"}'
    values: '1x5 0x69 1x14'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="ProcessUnhealthy",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="ProcessUnhealthy",alertstate="firing"})'
    eval_time: 700s
    exp_samples:
    - labels: '{alertname="ProcessUnhealthy", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="ProcessUnhealthy",alertstate="firing"})'
    eval_time: 850s
    exp_samples: []
