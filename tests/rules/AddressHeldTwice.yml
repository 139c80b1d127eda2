# AddressHeldTwice: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'node_network_address_info{server="a",address="203.0.113.20",device="host0"}'
    values: '1x29'
  - series: 'node_network_address_info{server="b",address="203.0.113.20",device="host0"}'
    values: '_x5 1x11 stale _x12'
  - series: 'node_network_address_info{server="b",address="203.0.113.21",device="host0"}'
    values: '1x29'
  promql_expr_test:
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressHeldTwice",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressHeldTwice",alertstate="firing"})'
    eval_time: 100s
    exp_samples:
    - labels: '{alertname="AddressHeldTwice", address="203.0.113.20"}'
      value: 1
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressHeldTwice",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
# The monitor has crashed with a, and has no end for the series from before.
- interval: 10s
  input_series:
  - series: 'node_network_address_info{server="a",address="203.0.113.20",device="host0"}'
    values: '1x5'
  - series: 'node_network_address_info{server="b",address="203.0.113.20",device="host0"}'
    values: '_x6 1x23'
  promql_expr_test:
  - expr: 'count_over_time(ALERTS{alertname="AddressHeldTwice",alertstate="firing"}[5m])'
    eval_time: 290s
    exp_samples: []
