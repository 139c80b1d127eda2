# AddressCannotMove: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_address_readable{server="a",address="203.0.113.20"}'
    values: '1x9 stale'
  - series: 'colonnade_address_readable{server="b",address="203.0.113.20"}'
    values: '_x10 0x70 1x19'
  - series: 'colonnade_address_readable{server="a",address="203.0.113.21"}'
    values: '1x100'
  promql_expr_test:
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressCannotMove",alertstate="firing"})'
    eval_time: 600s
    exp_samples: []
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressCannotMove",alertstate="firing"})'
    eval_time: 750s
    exp_samples:
    - labels: '{alertname="AddressCannotMove", address="203.0.113.20"}'
      value: 1
  - expr: 'count by (alertname, address) (ALERTS{alertname="AddressCannotMove",alertstate="firing"})'
    eval_time: 900s
    exp_samples: []
