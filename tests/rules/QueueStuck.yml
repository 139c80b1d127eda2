# QueueStuck: fires for a stalled queue, and not for a queue that moves, a former primary's numbers or a paused app.
rule_files:
- rules.yml
evaluation_interval: 10s
tests:
- interval: 10s
  input_series:
  - series: 'colonnade_queue_stalled_seconds{server="a",app="web",db="0",queue="mail"}'
    values: '0+10x74 0x14'
  - series: 'colonnade_queue_stalled_seconds{server="a",app="web",db="0",queue="moves"}'
    values: '30x89'
  - series: 'colonnade_queue_stalled_seconds{server="b",app="web",db="0",queue="former"}'
    values: '900x89'
  - series: 'colonnade_queue_stalled_seconds{server="a",app="shop",db="0",queue="paused"}'
    values: '900x89'
  - series: 'colonnade_app_paused{server="a",app="shop"}'
    values: '1x89'
  - series: 'redis_instance_info{server="a",app="web",role="master"}'
    values: '1x89'
  - series: 'redis_instance_info{server="a",app="shop",role="master"}'
    values: '1x89'
  promql_expr_test:
  - expr: 'count by (alertname, queue) (ALERTS{alertname="QueueStuck",alertstate="firing"})'
    eval_time: 550s
    exp_samples: []
  - expr: 'count by (alertname, queue) (ALERTS{alertname="QueueStuck",alertstate="firing"})'
    eval_time: 700s
    exp_samples:
    - labels: '{alertname="QueueStuck", queue="mail"}'
      value: 1
  - expr: 'count by (alertname, queue) (ALERTS{alertname="QueueStuck",alertstate="firing"})'
    eval_time: 850s
    exp_samples: []
