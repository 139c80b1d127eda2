# managed by colonnade: change colonnade.toml and apply, not this file
scope: guestbook
name: db3
restapi:
  listen: 10.0.0.43:8008
  connect_address: 10.0.0.43:8008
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
  - 10.0.0.41:2379
  - 10.0.0.42:2379
  - 10.0.0.43:2379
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
  listen: 10.0.0.43,127.0.0.1:5432
  connect_address: 10.0.0.43:5432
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
    shared_buffers: 768MB
    effective_cache_size: 2304MB
    work_mem: 4MB
    maintenance_work_mem: 192MB
    autovacuum_work_mem: 64MB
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
  - hostssl replication replicator 10.0.0.41/32 cert map=peers
  - hostssl postgres rewind 10.0.0.41/32 cert map=peers
  - hostssl replication replicator 10.0.0.42/32 cert map=peers
  - hostssl postgres rewind 10.0.0.42/32 cert map=peers
  - hostssl replication replicator 10.0.0.43/32 cert map=peers
  - hostssl postgres rewind 10.0.0.43/32 cert map=peers
  - hostssl web web 10.0.0.31/32 cert map=apps
  - hostssl web web 10.0.0.32/32 cert map=apps
  - hostssl web web-reserve 10.0.0.31/32 cert map=apps
  - hostssl web web-records 10.0.0.31/32 cert map=apps
  - hostssl web tunnel-read-only 10.0.0.31/32 cert map=apps
  - hostssl postgres migration-guard 10.0.0.31/32 cert map=apps
  - hostnossl postgres endpoint-check 10.0.0.31/32 scram-sha-256
  - hostssl web web-reserve 10.0.0.32/32 cert map=apps
  - hostssl web web-records 10.0.0.32/32 cert map=apps
  - hostssl web tunnel-read-only 10.0.0.32/32 cert map=apps
  - hostssl postgres migration-guard 10.0.0.32/32 cert map=apps
  - hostnossl postgres endpoint-check 10.0.0.32/32 scram-sha-256
  pg_ident:
  - own postgres replicator
  - import postgres web
  - peers db1 replicator
  - peers db1 rewind
  - peers db2 replicator
  - peers db2 rewind
  - peers db3 replicator
  - peers db3 rewind
  - apps pgbouncer@app1 web
  - apps pgbouncer@app1 web-records
  - apps sessions@app1 web
  - apps sessions@app1 web-reserve
  - apps sessions@app1 tunnel-read-only
  - apps migrations@app1 web
  - apps migrations@app1 web-reserve
  - apps migrations@app1 migration-guard
  - apps pgbouncer@app2 web
  - apps pgbouncer@app2 web-records
  - apps sessions@app2 web
  - apps sessions@app2 web-reserve
  - apps sessions@app2 tunnel-read-only
  - apps migrations@app2 web
  - apps migrations@app2 web-reserve
  - apps migrations@app2 migration-guard
log:
  level: INFO
tags: {}
