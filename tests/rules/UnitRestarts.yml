# UnitRestarts: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'node_systemd_service_restart_total{server="a",name="colonnade-web@1b.service"}'
    values: '0x5 1+1x20 21x40'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web@1b.service",state="active"}'
    values: '1x70'
  promql_expr_test:
  - expr: 'count by (alertname, name) (ALERTS{alertname="UnitRestarts",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, name) (ALERTS{alertname="UnitRestarts",alertstate="firing"})'
    eval_time: 200s
    exp_samples:
    - labels: '{alertname="UnitRestarts", name="colonnade-web@1b.service"}'
      value: 1
  - expr: 'count by (alertname, name) (ALERTS{alertname="UnitRestarts",alertstate="firing"})'
    eval_time: 600s
    exp_samples: []
# A generation was withdrawn after four exits. A later generation has the same unit, and stays up.
- interval: 10s
  input_series:
  - series: 'node_systemd_service_restart_total{server="a",name="colonnade-web@1b.service"}'
    values: '0x5 4x5 0x40'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web@1b.service",state="active"}'
    values: '0x11 1x40'
  promql_expr_test:
  - expr: 'count by (alertname, name) (ALERTS{alertname="UnitRestarts",alertstate="firing"})'
    eval_time: 240s
    exp_samples: []
