# MetricsNotForwarded: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
- interval: 30s
  input_series:
  # No answer on a, refusals on b.
  - series: 'prometheus_remote_storage_samples_retried_total{server="a"}'
    values: '0x20 0+500x40 20000x40'
  - series: 'prometheus_remote_storage_samples_retried_total{server="b"}'
    values: '0x100'
  - series: 'prometheus_remote_storage_samples_failed_total{server="b"}'
    values: '0x20 0+500x40 20000x40'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="MetricsNotForwarded",alertstate="firing"})'
    eval_time: 15m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="MetricsNotForwarded",alertstate="firing"})'
    eval_time: 25m
    exp_samples:
    - labels: '{alertname="MetricsNotForwarded", server="a"}'
      value: 1
    - labels: '{alertname="MetricsNotForwarded", server="b"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="MetricsNotForwarded",alertstate="firing"})'
    eval_time: 40m
    exp_samples: []
