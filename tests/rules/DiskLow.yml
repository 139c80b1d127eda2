# DiskLow: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 1m
tests:
- interval: 1m
  input_series:
  - series: 'node_filesystem_avail_bytes{server="a",mountpoint="/"}'
    values: '26x40 24x40 26x10'
  - series: 'node_filesystem_size_bytes{server="a",mountpoint="/"}'
    values: '100x100'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="DiskLow",alertstate="firing"})'
    eval_time: 40m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="DiskLow",alertstate="firing"})'
    eval_time: 60m
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="DiskLow",alertstate="firing"})'
    eval_time: 75m
    exp_samples:
    - labels: '{alertname="DiskLow", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="DiskLow",alertstate="firing"})'
    eval_time: 85m
    exp_samples: []
