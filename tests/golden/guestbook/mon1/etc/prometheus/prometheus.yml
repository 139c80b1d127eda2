# managed by colonnade: change colonnade.toml and apply, not this file
global:
  scrape_interval: 20s
  scrape_timeout: 5s
  evaluation_interval: 10s
  external_labels:
    site: guestbook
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
      - mon1:9093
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
    - mon1:9093
    labels:
      server: mon1
      component: alertmanager
      roles: monitor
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
    - web1:9102
    labels:
      server: web1
      component: endpoints
      roles: web
  - targets:
    - web2:9102
    labels:
      server: web2
      component: endpoints
      roles: web
  - targets:
    - app1:9102
    labels:
      server: app1
      component: endpoints
      roles: app
  - targets:
    - app2:9102
    labels:
      server: app2
      component: endpoints
      roles: app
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
    - db1:2381
    labels:
      server: db1
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db2:2381
    labels:
      server: db2
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db3:2381
    labels:
      server: db3
      component: exporters
      roles: cache, db, etcd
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
    - web1:9113
    labels:
      server: web1
      component: exporters
      roles: web
  - targets:
    - web2:9113
    labels:
      server: web2
      component: exporters
      roles: web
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
    - lb1:9100
    labels:
      server: lb1
      component: exporters
      roles: lb
  - targets:
    - lb2:9100
    labels:
      server: lb2
      component: exporters
      roles: lb
  - targets:
    - web1:9100
    labels:
      server: web1
      component: exporters
      roles: web
  - targets:
    - web2:9100
    labels:
      server: web2
      component: exporters
      roles: web
  - targets:
    - app1:9100
    labels:
      server: app1
      component: exporters
      roles: app
  - targets:
    - app2:9100
    labels:
      server: app2
      component: exporters
      roles: app
  - targets:
    - db1:9100
    labels:
      server: db1
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db2:9100
    labels:
      server: db2
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db3:9100
    labels:
      server: db3
      component: exporters
      roles: cache, db, etcd
  - targets:
    - mon1:9100
    labels:
      server: mon1
      component: exporters
      roles: monitor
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
    - app1:9127
    labels:
      server: app1
      component: exporters
      roles: app
  - targets:
    - app2:9127
    labels:
      server: app2
      component: exporters
      roles: app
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
    - db1:9187
    labels:
      server: db1
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db2:9187
    labels:
      server: db2
      component: exporters
      roles: cache, db, etcd
  - targets:
    - db3:9187
    labels:
      server: db3
      component: exporters
      roles: cache, db, etcd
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
  - targets:
    - db1:9121
    labels:
      server: db1
      component: exporters
      roles: cache, db, etcd
      app: web
      __param_target: rediss://10.0.0.41:14102
  - targets:
    - db2:9121
    labels:
      server: db2
      component: exporters
      roles: cache, db, etcd
      app: web
      __param_target: rediss://10.0.0.42:14102
  - targets:
    - db3:9121
    labels:
      server: db3
      component: exporters
      roles: cache, db, etcd
      app: web
      __param_target: rediss://10.0.0.43:14102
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
    - lb1:9103
    labels:
      server: lb1
      component: haproxy
      roles: lb
  - targets:
    - lb2:9103
    labels:
      server: lb2
      component: haproxy
      roles: lb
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
    - lb1:9101
    labels:
      server: lb1
      component: haproxy
      roles: lb
  - targets:
    - lb2:9101
    labels:
      server: lb2
      component: haproxy
      roles: lb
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
    - db1:8008
    labels:
      server: db1
      component: patroni
      roles: cache, db, etcd
  - targets:
    - db2:8008
    labels:
      server: db2
      component: patroni
      roles: cache, db, etcd
  - targets:
    - db3:8008
    labels:
      server: db3
      component: patroni
      roles: cache, db, etcd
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
    - mon1:9090
    labels:
      server: mon1
      component: prometheus
      roles: monitor
  metric_relabel_configs:
  - source_labels:
    - __name__
    regex: (go|grpc|promhttp|net_conntrack|etcd_debugging|prometheus_sd)_.+|(prometheus|alertmanager)_.+_bucket
    action: drop
