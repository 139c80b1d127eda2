# ProcessRunsNowhere: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- name: the process moves to another server, runs nowhere for a while, and comes back in a new generation
  interval: 10s
  input_series:
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-bot@1.service",state="active"}'
    values: '1x70'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-bot@1c.service",state="active"}'
    values: '_x55 1x15'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web-bot@1-run.service",state="active"}'
    values: '1x5 stale'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-bot@1-run.service",state="active"}'
    values: '_x11 1x4 0x15 stale'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-bot@1-run.service",state="deactivating"}'
    values: '_x11 0x4 1x15 stale'
  - series: 'node_systemd_unit_state{server="b",name="colonnade-web-bot@1c-run.service",state="active"}'
    values: '_x55 1x15'
  promql_expr_test:
  # It has been finishing its work for more than two minutes.
  - expr: 'count by (alertname) (ALERTS{alertname=~"ProcessRunsNowhere|UnitDown",alertstate="firing"})'
    eval_time: 310s
    exp_samples: []
  - expr: 'count by (alertname, app, process) (ALERTS{alertname="ProcessRunsNowhere",alertstate="firing"})'
    eval_time: 470s
    exp_samples:
    - labels: '{alertname="ProcessRunsNowhere", app="web", process="bot"}'
      value: 1
  - expr: 'count by (alertname, app, process) (ALERTS{alertname="ProcessRunsNowhere",alertstate="firing"})'
    eval_time: 600s
    exp_samples: []
- name: all its servers are lost
  interval: 10s
  input_series:
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web-bot@1.service",state="active"}'
    values: '1x5 stale'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="ProcessRunsNowhere",alertstate="firing"})'
    eval_time: 20m
    exp_samples:
    - labels: '{alertname="ProcessRunsNowhere"}'
      value: 1
- name: the app is paused
  interval: 10s
  input_series:
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web-bot@1.service",state="active"}'
    values: '1x2 0x30'
  - series: 'colonnade_app_paused{server="a",app="web"}'
    values: '0x2 1x30'
  promql_expr_test:
  - expr: 'count(ALERTS{alertname="ProcessRunsNowhere"})'
    eval_time: 300s
    exp_samples: []
- name: the app has never been deployed
  interval: 10s
  input_series:
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web-bot@1.service",state="active"}'
    values: '0x30'
  promql_expr_test:
  - expr: 'count(ALERTS{alertname="ProcessRunsNowhere"})'
    eval_time: 300s
    exp_samples: []
