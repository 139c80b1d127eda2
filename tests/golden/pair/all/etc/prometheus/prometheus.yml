# managed by colonnade: change colonnade.toml and apply, not this file
global:
  scrape_interval: 20s
  scrape_timeout: 5s
  evaluation_interval: 10s
  external_labels:
    site: pair
alerting:
  alertmanagers:
  - scheme: https
    tls_config:
      ca_file: /etc/colonnade/tls/monitor/ca.crt
      cert_file: /etc/colonnade/tls/monitor/server.crt
      key_file: /etc/colonnade/tls/monitor/server.key
      min_version: TLS13
    static_configs:
    - targets:
      - a:9093
      - b:9093
      - c:9093
rule_files:
- /etc/prometheus/rules/*.yml
scrape_configs:
- job_name: alertmanager/web
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9093
    labels:
      server: a
      component: alertmanager
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9093
    labels:
      server: b
      component: alertmanager
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9093
    labels:
      server: c
      component: alertmanager
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: endpoints/metrics
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9102
    labels:
      server: a
      component: endpoints
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9102
    labels:
      server: b
      component: endpoints
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9102
    labels:
      server: c
      component: endpoints
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
  scrape_interval: 10s
  params:
    scope:
    - frontend
    - backend
    - server
    metrics:
    - haproxy_frontend_status,haproxy_frontend_current_sessions,haproxy_frontend_sessions_total,haproxy_frontend_http_responses_total,haproxy_backend_status,haproxy_backend_current_sessions,haproxy_backend_sessions_total,haproxy_backend_http_responses_total,haproxy_backend_current_queue,haproxy_backend_connection_errors_total,haproxy_backend_response_errors_total,haproxy_backend_retry_warnings_total,haproxy_backend_response_time_average_seconds,haproxy_server_status,haproxy_server_current_sessions,haproxy_server_sessions_total,haproxy_server_http_responses_total,haproxy_server_current_queue,haproxy_server_connection_errors_total,haproxy_server_response_errors_total,haproxy_server_retry_warnings_total,haproxy_server_response_time_average_seconds,haproxy_server_check_failures_total,haproxy_server_weight
- job_name: exporters/etcd
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:2381
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:2381
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:2381
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: exporters/nginx
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9113
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9113
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9113
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: exporters/node
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9100
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9100
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9100
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: exporters/pgbouncer
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9127
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9127
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9127
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
  scrape_interval: 10s
- job_name: exporters/postgres
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9187
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9187
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9187
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: exporters/valkey
  scheme: https
  metrics_path: /scrape
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets: &id001
    - a:9121
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: web
      __param_target: rediss://203.0.113.31:14102
  - targets: *id001
    labels:
      server: a
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: notes
      __param_target: rediss://203.0.113.31:10552
  - targets: &id002
    - b:9121
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: web
      __param_target: rediss://203.0.113.32:14102
  - targets: *id002
    labels:
      server: b
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: notes
      __param_target: rediss://203.0.113.32:10552
  - targets: &id003
    - c:9121
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: web
      __param_target: rediss://203.0.113.33:14102
  - targets: *id003
    labels:
      server: c
      component: exporters
      roles: app, cache, db, etcd, lb, monitor, web
      app: notes
      __param_target: rediss://203.0.113.33:10552
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: haproxy/latency
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9103
    labels:
      server: a
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9103
    labels:
      server: b
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9103
    labels:
      server: c
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: haproxy/metrics
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9101
    labels:
      server: a
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9101
    labels:
      server: b
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9101
    labels:
      server: c
      component: haproxy
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
  params:
    scope:
    - frontend
    - backend
    - server
    metrics:
    - haproxy_frontend_status,haproxy_frontend_current_sessions,haproxy_frontend_sessions_total,haproxy_frontend_http_responses_total,haproxy_frontend_limit_sessions,haproxy_frontend_connections_total,haproxy_frontend_http_requests_total,haproxy_frontend_bytes_in_total,haproxy_frontend_bytes_out_total,haproxy_frontend_request_errors_total,haproxy_frontend_requests_denied_total,haproxy_frontend_denied_connections_total,haproxy_backend_status,haproxy_backend_current_sessions,haproxy_backend_sessions_total,haproxy_backend_http_responses_total,haproxy_backend_current_queue,haproxy_backend_connection_errors_total,haproxy_backend_response_errors_total,haproxy_backend_retry_warnings_total,haproxy_backend_response_time_average_seconds,haproxy_server_status,haproxy_server_current_sessions,haproxy_server_sessions_total,haproxy_server_http_responses_total,haproxy_server_current_queue,haproxy_server_connection_errors_total,haproxy_server_response_errors_total,haproxy_server_retry_warnings_total,haproxy_server_response_time_average_seconds,haproxy_server_check_failures_total,haproxy_server_weight
- job_name: patroni/rest
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    min_version: TLS13
  static_configs:
  - targets:
    - a:8008
    labels:
      server: a
      component: patroni
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:8008
    labels:
      server: b
      component: patroni
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:8008
    labels:
      server: c
      component: patroni
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
- job_name: prometheus/web
  scheme: https
  metrics_path: /metrics
  tls_config:
    ca_file: /etc/colonnade/tls/monitor/ca.crt
    cert_file: /etc/colonnade/tls/monitor/server.crt
    key_file: /etc/colonnade/tls/monitor/server.key
    min_version: TLS13
  static_configs:
  - targets:
    - a:9090
    labels:
      server: a
      component: prometheus
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - b:9090
    labels:
      server: b
      component: prometheus
      roles: app, cache, db, etcd, lb, monitor, web
  - targets:
    - c:9090
    labels:
      server: c
      component: prometheus
      roles: app, cache, db, etcd, lb, monitor, web
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
