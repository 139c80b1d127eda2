# JobMissed: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_job_due_timestamp_seconds{server="a",app="web",name="colonnade-web-tidy"}'
    values: '60x60'
  - series: 'colonnade_job_due_timestamp_seconds{server="b",app="web",name="colonnade-web-tidy"}'
    values: '60x45 9000x14'
  promql_expr_test:
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobMissed",alertstate="firing"})'
    eval_time: 300s
    exp_samples: []
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobMissed",alertstate="firing"})'
    eval_time: 420s
    exp_samples:
    - labels: '{alertname="JobMissed", name="colonnade-web-tidy"}'
      value: 1
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobMissed",alertstate="firing"})'
    eval_time: 500s
    exp_samples: []
