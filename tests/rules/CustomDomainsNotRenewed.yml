# CustomDomainsNotRenewed: quiet while all is well, fires once for all load balancers, and is over afterwards.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_custom_domains_unrenewed{server="a",app="web"}'
    values: '0x2 40x370 0x20'
  - series: 'colonnade_custom_domains_unrenewed{server="b",app="web"}'
    values: '0x2 40x370 0x20'
  promql_expr_test:
  - expr: 'count by (alertname, app, severity) (ALERTS{alertname="CustomDomainsNotRenewed",alertstate="firing"})'
    eval_time: 300s
    exp_samples: []
  - expr: 'count by (alertname, app, severity) (ALERTS{alertname="CustomDomainsNotRenewed",alertstate="firing"})'
    eval_time: 3660s
    exp_samples:
    - labels: '{alertname="CustomDomainsNotRenewed", app="web", severity="warning"}'
      value: 1
  - expr: 'count by (alertname, app, severity) (ALERTS{alertname="CustomDomainsNotRenewed",alertstate="firing"})'
    eval_time: 3810s
    exp_samples: []
