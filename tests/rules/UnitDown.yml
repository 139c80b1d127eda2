# UnitDown: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'node_systemd_unit_state{server="a",name="nginx.service",state="active"}'
    values: '1x5 0x11 1x11'
  - series: 'node_systemd_unit_state{server="a",name="nginx.service",state="failed"}'
    values: '0x5 1x11 0x11'
  # A process that is paused, and one that waits for its predecessor.
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web-queue@1b.service",state="active"}'
    values: '0x30'
  - series: 'colonnade_app_paused{server="a",app="web"}'
    values: '1x30'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-queue@1c.service",state="active"}'
    values: '0x30'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-queue@1.service",state="deactivating"}'
    values: '1x30'
  promql_expr_test:
  - expr: 'count by (alertname, server, name) (ALERTS{alertname="UnitDown",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname, server, name) (ALERTS{alertname="UnitDown",alertstate="firing"})'
    eval_time: 130s
    exp_samples:
    - labels: '{alertname="UnitDown", server="a", name="nginx.service"}'
      value: 1
  - expr: 'count by (alertname, server, name) (ALERTS{alertname="UnitDown",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
