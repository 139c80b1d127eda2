# JobFailed: quiet while all is well, fires when it is not, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_job_failure_timestamp_seconds{server="a",app="web",name="colonnade-web-tidy"}'
    values: '0x5 60x24'
  - series: 'colonnade_job_success_timestamp_seconds{server="a",app="web",name="colonnade-web-tidy"}'
    values: '5x30'
  - series: 'colonnade_job_success_timestamp_seconds{server="b",app="web",name="colonnade-web-tidy"}'
    values: '5x15 160x14'
  promql_expr_test:
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobFailed",alertstate="firing"})'
    eval_time: 40s
    exp_samples: []
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobFailed",alertstate="firing"})'
    eval_time: 120s
    exp_samples:
    - labels: '{alertname="JobFailed", name="colonnade-web-tidy"}'
      value: 1
  - expr: 'count by (alertname, name) (ALERTS{alertname="JobFailed",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
