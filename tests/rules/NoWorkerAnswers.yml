# NoWorkerAnswers: fires for web. One web server still reaches a worker of api, and blog has no release yet.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'haproxy_backend_status{job="endpoints/metrics",server="a",proxy="app-web",state="UP"}'
    values: '1x5 0x11 1x11'
  - series: 'haproxy_backend_status{job="endpoints/metrics",server="a",proxy="app-api",state="UP"}'
    values: '0x29'
  - series: 'haproxy_backend_status{job="endpoints/metrics",server="b",proxy="app-api",state="UP"}'
    values: '1x29'
  - series: 'haproxy_backend_status{job="endpoints/metrics",server="a",proxy="app-blog",state="UP"}'
    values: '0x29'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-web@1b.service",state="active"}'
    values: '1x29'
  - series: 'node_systemd_unit_state{server="a",name="colonnade-api@1b.service",state="active"}'
    values: '1x29'
  promql_expr_test:
  - expr: 'count by (alertname, app) (ALERTS{alertname="NoWorkerAnswers",alertstate="firing"})'
    eval_time: 90s
    exp_samples: []
  - expr: 'count by (alertname, app) (ALERTS{alertname="NoWorkerAnswers",alertstate="firing"})'
    eval_time: 130s
    exp_samples:
    - labels: '{alertname="NoWorkerAnswers", app="web"}'
      value: 1
  - expr: 'count by (alertname, app) (ALERTS{alertname="NoWorkerAnswers",alertstate="firing"})'
    eval_time: 200s
    exp_samples: []
