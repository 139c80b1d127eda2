# WritesHang: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'pg_stat_activity_max_tx_duration{server="a",wait_event="SyncRep"}'
    values: '0 900 0x3 5+10x11 0x11'
  - series: 'pg_stat_activity_max_tx_duration{server="a",wait_event="ClientRead"}'
    values: '50x29'
  promql_expr_test:
  - expr: 'count by (alertname) (ALERTS{alertname="WritesHang",alertstate="firing"})'
    eval_time: 50s
    exp_samples: []
  - expr: 'count by (alertname) (ALERTS{alertname="WritesHang",alertstate="firing"})'
    eval_time: 110s
    exp_samples:
    - labels: '{alertname="WritesHang"}'
      value: 1
  - expr: 'count by (alertname) (ALERTS{alertname="WritesHang",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
