# WraparoundNear: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'pg_database_wraparound_age_datfrozenxid_seconds{server="a",datname="web"}'
    values: '200000000x5 600000000x39 1100000000x39 50000000x9'
  - series: 'pg_database_wraparound_age_datfrozenxid_seconds{server="b",datname="web"}'
    values: '200000000x5 600000000x39 1100000000x39 50000000x9'
  - series: 'pg_database_wraparound_age_datminmxid_seconds{server="a",datname="web"}'
    values: '0x95'
  - series: 'pg_database_wraparound_age_datminmxid_seconds{server="a",datname="shop"}'
    values: '400000000x45 600000000x39 0x9'
  promql_expr_test:
  - expr: 'count by (alertname, datname, severity) (ALERTS{alertname="WraparoundNear",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, datname, severity) (ALERTS{alertname="WraparoundNear",alertstate="firing"})'
    eval_time: 400s
    exp_samples:
    - labels: '{alertname="WraparoundNear", datname="web", severity="warning"}'
      value: 1
  - expr: 'count by (alertname, datname, severity) (ALERTS{alertname="WraparoundNear",alertstate="firing"})'
    eval_time: 800s
    exp_samples:
    - labels: '{alertname="WraparoundNear", datname="web", severity="warning"}'
      value: 1
    - labels: '{alertname="WraparoundNear", datname="web", severity="critical"}'
      value: 1
    - labels: '{alertname="WraparoundNear", datname="shop", severity="warning"}'
      value: 1
  - expr: 'count by (alertname, datname, severity) (ALERTS{alertname="WraparoundNear",alertstate="firing"})'
    eval_time: 900s
    exp_samples: []
