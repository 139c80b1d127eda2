# PartnerDown: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_standby_partner_up{server="a"}'
    values: '1x5 0x11 1x11'
  - series: 'colonnade_standby_active{server="a"}'
    values: '1x30'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="PartnerDown",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="PartnerDown",alertstate="firing"})'
    eval_time: 140s
    exp_samples:
    - labels: '{alertname="PartnerDown"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="PartnerDown",alertstate="firing"})'
    eval_time: 220s
    exp_samples: []
