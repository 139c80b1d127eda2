# managed by colonnade: change colonnade.toml and apply, not this file
scope: pair
name: b
restapi:
  listen: 203.0.113.32:8008
  connect_address: 203.0.113.32:8008
  certfile: /etc/colonnade/tls/postgres/server.crt
  keyfile: /etc/colonnade/tls/postgres/server.key
  request_queue_size: 128
  verify_client: optional
  keyfile_password: 9d3f501af17e5526
  authentication:
    username: patroni
    password: 5HiLcJd_EtZVR0zcABuuH1Ycgmr8JBkU
  cafile: /etc/colonnade/tls/trusted/database.crt
ctl:
  certfile: /etc/colonnade/tls/patroni/server.crt
  keyfile: /etc/colonnade/tls/patroni/server.key
  cacert: /etc/colonnade/tls/postgres/ca.crt
etcd3:
  hosts:
  - 203.0.113.31:2379
  - 203.0.113.32:2379
  - 203.0.113.33:2379
  protocol: https
  cacert: /etc/colonnade/tls/patroni/ca.crt
  cert: /etc/colonnade/tls/patroni/server.crt
  key: /etc/colonnade/tls/patroni/server.key
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 1
    retry_timeout: 5
    primary_start_timeout: 0
    primary_stop_timeout: 20
    maximum_lag_on_failover: 4611686018427387904
    synchronous_mode: quorum
    synchronous_mode_strict: true
    synchronous_node_count: 1
    failsafe_mode: true
    check_timeline: true
    member_slots_ttl: 2h
    postgresql:
      use_pg_rewind: true
      use_slots: true
      parameters:
        max_connections: 200
        max_locks_per_transaction: 256
        max_worker_processes: 8
        max_wal_senders: 10
        max_replication_slots: 10
        wal_keep_size: 1024MB
        wal_log_hints: 'on'
  initdb:
  - encoding: UTF8
  - locale: C.UTF-8
  - data-checksums
  - set: timezone=Etc/UTC
  - set: log_timezone=Etc/UTC
postgresql:
  listen: 203.0.113.32,127.0.0.1:5432
  connect_address: 203.0.113.32:5432
  use_unix_socket: true
  use_unix_socket_repl: true
  data_dir: /var/lib/postgresql/17/colonnade
  bin_dir: /usr/lib/postgresql/17/bin
  bin_name:
    postgres: /etc/colonnade/patroni/postgres
    pg_basebackup: /etc/colonnade/patroni/copy-primary
    pg_rewind: /etc/colonnade/patroni/rewind
  before_stop: /etc/colonnade/patroni/before-stop
  pre_promote: /etc/colonnade/patroni/before-promotion
  callbacks:
    on_start: /etc/colonnade/patroni/on-role-change
    on_role_change: /etc/colonnade/patroni/on-role-change
    on_reload: /etc/colonnade/patroni/on-role-change
  remove_data_directory_on_rewind_failure: true
  pgpass: /var/lib/postgresql/.pgpass_patroni
  authentication:
    superuser:
      username: postgres
    replication:
      username: replicator
      sslmode: verify-ca
      sslrootcert: /etc/colonnade/tls/postgres/ca.crt
      sslcert: /etc/colonnade/tls/patroni/server.crt
      sslkey: /etc/colonnade/tls/patroni/server.key
    rewind:
      username: rewind
      sslmode: verify-ca
      sslrootcert: /etc/colonnade/tls/postgres/ca.crt
      sslcert: /etc/colonnade/tls/patroni/server.crt
      sslkey: /etc/colonnade/tls/patroni/server.key
  basebackup:
  - checkpoint: fast
  - progress
  parameters:
    unix_socket_directories: /var/run/postgresql
    ssl: 'on'
    ssl_cert_file: /etc/colonnade/tls/postgres/server.crt
    ssl_key_file: /etc/colonnade/tls/postgres/server.key
    ssl_ca_file: /etc/colonnade/tls/trusted/database+pooling.crt
    ssl_min_protocol_version: TLSv1.3
    password_encryption: scram-sha-256
    synchronous_commit: 'on'
    wal_sender_timeout: 7s
    wal_receiver_timeout: 7s
    wal_receiver_status_interval: 1s
    wal_retrieve_retry_interval: 100ms
    tcp_keepalives_idle: 5
    tcp_keepalives_interval: 1
    tcp_keepalives_count: 7
    hot_standby_feedback: 'on'
    log_checkpoints: 'off'
    log_line_prefix: '[%p] %q%u@%d '
    log_destination: stderr
    logging_collector: 'off'
    cluster_name: colonnade
    archive_mode: 'on'
    archive_command: test -x /etc/colonnade/backups/push-to-pgbackrest && /etc/colonnade/backups/push-to-pgbackrest %p
    archive_timeout: 60s
    shared_buffers: 341MB
    effective_cache_size: 1023MB
    work_mem: 4MB
    maintenance_work_mem: 85MB
    autovacuum_work_mem: 28MB
    max_parallel_workers: 2
    max_parallel_workers_per_gather: 1
    random_page_cost: 1.1
    effective_io_concurrency: 200
    huge_pages: try
    max_wal_size: 1024MB
    max_slot_wal_keep_size: 3072MB
    temp_file_limit: 1536MB
    min_wal_size: 256MB
    checkpoint_timeout: 15min
    checkpoint_completion_target: 0.9
    wal_compression: lz4
    jit: 'off'
    client_connection_check_interval: 2s
    shared_preload_libraries: pg_stat_statements
    session_preload_libraries: auto_explain
    auto_explain.log_min_duration: 1s
    auto_explain.log_parameter_max_length: 0
    log_recovery_conflict_waits: 'on'
  pg_hba:
  - local all postgres peer
  - local postgres prometheus peer
  - local colonnade-import all peer map=import
  - local replication replicator peer map=own
  - local all all reject
  - hostssl replication replicator 203.0.113.31/32 cert map=peers
  - hostssl postgres rewind 203.0.113.31/32 cert map=peers
  - hostssl replication replicator 203.0.113.32/32 cert map=peers
  - hostssl postgres rewind 203.0.113.32/32 cert map=peers
  - hostssl replication replicator 203.0.113.33/32 cert map=peers
  - hostssl postgres rewind 203.0.113.33/32 cert map=peers
  - hostssl web web 203.0.113.31/32 cert map=apps
  - hostssl web web 203.0.113.32/32 cert map=apps
  - hostssl web web 203.0.113.33/32 cert map=apps
  - hostssl notes notes 203.0.113.31/32 cert map=apps
  - hostssl notes notes 203.0.113.32/32 cert map=apps
  - hostssl notes notes 203.0.113.33/32 cert map=apps
  - hostssl web web-reserve 203.0.113.31/32 cert map=apps
  - hostssl web web-records 203.0.113.31/32 cert map=apps
  - hostssl notes notes-reserve 203.0.113.31/32 cert map=apps
  - hostssl notes notes-records 203.0.113.31/32 cert map=apps
  - hostssl web tunnel-read-only 203.0.113.31/32 cert map=apps
  - hostssl notes tunnel-read-only 203.0.113.31/32 cert map=apps
  - hostssl postgres migration-guard 203.0.113.31/32 cert map=apps
  - hostnossl postgres endpoint-check 203.0.113.31/32 scram-sha-256
  - hostssl web web-reserve 203.0.113.32/32 cert map=apps
  - hostssl web web-records 203.0.113.32/32 cert map=apps
  - hostssl notes notes-reserve 203.0.113.32/32 cert map=apps
  - hostssl notes notes-records 203.0.113.32/32 cert map=apps
  - hostssl web tunnel-read-only 203.0.113.32/32 cert map=apps
  - hostssl notes tunnel-read-only 203.0.113.32/32 cert map=apps
  - hostssl postgres migration-guard 203.0.113.32/32 cert map=apps
  - hostnossl postgres endpoint-check 203.0.113.32/32 scram-sha-256
  - hostssl web web-reserve 203.0.113.33/32 cert map=apps
  - hostssl web web-records 203.0.113.33/32 cert map=apps
  - hostssl notes notes-reserve 203.0.113.33/32 cert map=apps
  - hostssl notes notes-records 203.0.113.33/32 cert map=apps
  - hostssl web tunnel-read-only 203.0.113.33/32 cert map=apps
  - hostssl notes tunnel-read-only 203.0.113.33/32 cert map=apps
  - hostssl postgres migration-guard 203.0.113.33/32 cert map=apps
  - hostnossl postgres endpoint-check 203.0.113.33/32 scram-sha-256
  pg_ident:
  - own postgres replicator
  - import postgres web
  - import postgres notes
  - peers a replicator
  - peers a rewind
  - peers b replicator
  - peers b rewind
  - peers c replicator
  - peers c rewind
  - apps pgbouncer@a web
  - apps pgbouncer@a notes
  - apps pgbouncer@a web-records
  - apps pgbouncer@a notes-records
  - apps sessions@a web
  - apps sessions@a web-reserve
  - apps sessions@a notes
  - apps sessions@a notes-reserve
  - apps sessions@a tunnel-read-only
  - apps migrations@a web
  - apps migrations@a web-reserve
  - apps migrations@a notes
  - apps migrations@a notes-reserve
  - apps migrations@a migration-guard
  - apps pgbouncer@b web
  - apps pgbouncer@b notes
  - apps pgbouncer@b web-records
  - apps pgbouncer@b notes-records
  - apps sessions@b web
  - apps sessions@b web-reserve
  - apps sessions@b notes
  - apps sessions@b notes-reserve
  - apps sessions@b tunnel-read-only
  - apps migrations@b web
  - apps migrations@b web-reserve
  - apps migrations@b notes
  - apps migrations@b notes-reserve
  - apps migrations@b migration-guard
  - apps pgbouncer@c web
  - apps pgbouncer@c notes
  - apps pgbouncer@c web-records
  - apps pgbouncer@c notes-records
  - apps sessions@c web
  - apps sessions@c web-reserve
  - apps sessions@c notes
  - apps sessions@c notes-reserve
  - apps sessions@c tunnel-read-only
  - apps migrations@c web
  - apps migrations@c web-reserve
  - apps migrations@c notes
  - apps migrations@c notes-reserve
  - apps migrations@c migration-guard
log:
  level: INFO
tags: {}
