# NoStandby: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_standby_follows{server="a"}'
    values: '1x5 0x220 1x20'
  - series: 'colonnade_standby_active{server="a"}'
    values: '1x250'
  promql_expr_test:
  - expr: 'count by (alertname, server) (ALERTS{alertname="NoStandby",alertstate="firing"})'
    eval_time: 600s
    exp_samples: []
  - expr: 'count by (alertname, server) (ALERTS{alertname="NoStandby",alertstate="firing"})'
    eval_time: 2100s
    exp_samples:
    - labels: '{alertname="NoStandby", server="a"}'
      value: 1
  - expr: 'count by (alertname, server) (ALERTS{alertname="NoStandby",alertstate="firing"})'
    eval_time: 2400s
    exp_samples: []
# What rests on a standby raises no alert there, and what runs still does.
- interval: 10s
  input_series:
  - series: 'colonnade_standby_active{server="a"}'
    values: '1x20'
  - series: 'up{server="a",job="exporters/node",component="exporters"}'
    values: '1x20'
  - series: 'up{server="a",job="patroni/rest",component="patroni"}'
    values: '0x20'
  - series: 'node_systemd_unit_state{server="a",name="patroni.service",state="active"}'
    values: '0x20'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web@1.service",state="active"}'
    values: '0x20'
  - series: 'node_systemd_unit_state{server="a",name="nginx.service",state="active"}'
    values: '0x20'
  promql_expr_test:
  - expr: 'count by (alertname, name) (ALERTS{alertname=~"NoPrimary|UnitDown|TargetDown|TierDown"})'
    eval_time: 180s
    exp_samples:
    - labels: '{alertname="UnitDown", name="nginx.service"}'
      value: 1
