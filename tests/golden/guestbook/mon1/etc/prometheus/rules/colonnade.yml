# managed by colonnade: change colonnade.toml and apply, not this file
groups:
- name: recorded
  rules:
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(colonnade-web@1b?|colonnade-web@2b?)[.]service",server=~"app1|app2"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: app
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(etcd)[.]service",server=~"db1|db2|db3"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: etcd
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(haproxy)[.]service",server=~"lb1|lb2"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: balancer
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(nginx)[.]service",server=~"web1|web2"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: web
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(patroni)[.]service",server=~"db1|db2|db3"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: database
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(valkey-server@web|valkey-sentinel)[.]service",server=~"db1|db2|db3"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: cache
  - record: site:serves:bool
    expr: min(tier:spare:count{tier=~"app|etcd|balancer|web|database"}) >= bool 0
- name: site
  rules:
  - alert: TierDown
    expr: tier:spare:count < 0
    for: 20s
    labels:
      severity: critical
      tier: '{{ $labels.tier }}'
    annotations:
      summary: '{{ $labels.tier }}: too few are left to serve'
      description: 'The {{ $labels.tier }} tier lacks {{ $value }} of the servers that it needs. {{ if query "site:serves:bool
        == 1" }}The site serves{{ else }}The site does not serve{{ end }}. {{ range query "sort(tier:spare:count)" }}{{ .Labels.tier
        }}: {{ if lt .Value 0.0 }}does not serve{{ else }}can lose {{ .Value }} more{{ end }}. {{ end }}'
      runbook_url: docs/runbooks/TierDown.md
  - alert: TierAtMinimum
    expr: tier:spare:count{tier=~"app|etcd|balancer|web|database|cache"} == 0
    for: 1m
    labels:
      severity: warning
      tier: '{{ $labels.tier }}'
    annotations:
      summary: '{{ $labels.tier }}: the next loss ends it'
      description: 'The {{ $labels.tier }} tier serves and can lose no more servers. {{ if query "site:serves:bool == 1" }}The
        site serves{{ else }}The site does not serve{{ end }}. {{ range query "sort(tier:spare:count)" }}{{ .Labels.tier }}:
        {{ if lt .Value 0.0 }}does not serve{{ else }}can lose {{ .Value }} more{{ end }}. {{ end }}'
      runbook_url: docs/runbooks/TierAtMinimum.md
  - alert: ErrorBudgetBurns
    expr: (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[1h])) / sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[1h])))
      > 0.0144 and (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[5m])) /
      sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[5m]))) > 0.0144 and sum(increase(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[1h]))
      > 10
    for: 1m
    labels:
      severity: critical
      tier: site
      window: 1h
    annotations:
      summary: visitors get errors
      description: '{{ $value | humanizePercentage }} of the requests of 1h were answered 5xx; the objective is 99.9% availability.
        At this rate a month''s error budget is used up in 2 days.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
  - alert: ErrorBudgetBurns
    expr: (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[6h])) / sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[6h])))
      > 0.006 and (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[30m])) /
      sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[30m]))) > 0.006 and sum(increase(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[6h]))
      > 10
    for: 1m
    labels:
      severity: critical
      tier: site
      window: 6h
    annotations:
      summary: visitors get errors
      description: '{{ $value | humanizePercentage }} of the requests of 6h were answered 5xx; the objective is 99.9% availability.
        At this rate a month''s error budget is used up in 5 days.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
  - alert: LatencyBudgetBurns
    expr: (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[1h])) / sum(rate(colonnade_request_duration_seconds_count[1h])))
      > 0.144 and (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[5m])) / sum(rate(colonnade_request_duration_seconds_count[5m])))
      > 0.144 and sum(increase(colonnade_request_duration_seconds_count[1h])) - sum(increase(colonnade_request_duration_seconds_bucket{le="1"}[1h]))
      > 10
    for: 1m
    labels:
      severity: critical
      tier: site
      window: 1h
    annotations:
      summary: visitors wait
      description: '{{ $value | humanizePercentage }} of the answers of 1h began later than 1s; the objective is that 99%
        do not.'
      runbook_url: docs/runbooks/LatencyBudgetBurns.md
  - alert: LatencyBudgetBurns
    expr: (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[6h])) / sum(rate(colonnade_request_duration_seconds_count[6h])))
      > 0.06 and (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[30m])) / sum(rate(colonnade_request_duration_seconds_count[30m])))
      > 0.06 and sum(increase(colonnade_request_duration_seconds_count[6h])) - sum(increase(colonnade_request_duration_seconds_bucket{le="1"}[6h]))
      > 10
    for: 1m
    labels:
      severity: critical
      tier: site
      window: 6h
    annotations:
      summary: visitors wait
      description: '{{ $value | humanizePercentage }} of the answers of 6h began later than 1s; the objective is that 99%
        do not.'
      runbook_url: docs/runbooks/LatencyBudgetBurns.md
- name: monitor
  rules:
  - alert: AlertsNotSent
    expr: sum by (server, integration) (rate(alertmanager_notifications_failed_total[5m])) > 0
    for: 2m
    labels:
      severity: critical
      tier: monitor
    annotations:
      summary: '{{ $labels.server }} cannot send by {{ $labels.integration }}'
      description: The receiver refuses or does not answer. Where there is another receiver, this reached you by that one.
      runbook_url: docs/runbooks/AlertsNotSent.md
  - alert: Watchdog
    expr: vector(1)
    for: 0s
    labels:
      severity: info
      tier: monitor
    annotations:
      summary: monitoring is running
      description: Always fires. If an external service stops receiving it, the site is no longer monitored.
      runbook_url: docs/runbooks/Watchdog.md
- name: app
  rules:
  - alert: WorkerOut
    expr: label_replace(label_replace(min by (proxy, worker) (label_replace(max by (proxy, exported_server) (haproxy_server_status{job="endpoints/metrics",proxy=~"app-.+",state="DOWN"}),
      "worker", "$1", "exported_server", "(.+-[0-9]+)b?([.]http)?")) == 1, "exported_server", "$1", "worker", "(.+)"), "server",
      "$1", "exported_server", "(.+)-[0-9]+")
    for: 1m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: worker {{ $labels.exported_server }} gets no requests
      description: It has failed its health checks for a minute; the other workers take its requests.
      runbook_url: docs/runbooks/WorkerOut.md
  - alert: QueriesWait
    expr: sum by (server, database) (pgbouncer_pools_client_waiting_connections) > 0 and (max by (server, database) (pgbouncer_pools_client_maxwait_seconds)
      > 1 or sum by (server, database) (pgbouncer_pools_server_active_connections) == 0)
    for: 1m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: queries to {{ $labels.database }} wait on {{ $labels.server }}
      description: '{{ $value }} clients wait for a connection: the pool is exhausted or paused, or there is no primary.'
      runbook_url: docs/runbooks/QueriesWait.md
- name: etcd
  rules:
  - alert: EtcdNoLeader
    expr: etcd_server_has_leader == 0
    for: 20s
    labels:
      severity: critical
      tier: etcd
    annotations:
      summary: etcd on {{ $labels.server }} has no leader
      description: It cannot reach a majority of the members, so no primary can be elected through it.
      runbook_url: docs/runbooks/EtcdNoLeader.md
- name: server
  rules:
  - alert: ServerDown
    expr: up{job="exporters/node"} == 0 and on (server) max by (server) (up) == 0
    for: 20s
    keep_firing_for: 1m
    labels:
      severity: critical
      tier: server
    annotations:
      summary: '{{ $labels.server }} is lost'
      description: '{{ $labels.server }} ({{ $labels.roles }}) does not respond to the monitors. {{ if query "site:serves:bool
        == 1" }}The site serves{{ else }}The site does not serve{{ end }}. {{ range query "sort(tier:spare:count)" }}{{ .Labels.tier
        }}: {{ if lt .Value 0.0 }}does not serve{{ else }}can lose {{ .Value }} more{{ end }}. {{ end }}'
      runbook_url: docs/runbooks/ServerDown.md
  - alert: TargetDown
    expr: up == 0
    for: 1m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.component }} on {{ $labels.server }} exports no metrics'
      description: '{{ $labels.job }} at {{ $labels.instance }} has not answered for a minute: it is down, hung, or unreachable.'
      runbook_url: docs/runbooks/TargetDown.md
  - alert: UnitDown
    expr: label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active"}, "unit",
      "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)b([.]service)")), "name", "$1", "unit", "(.+)") == 0
    for: 1m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.name }} does not run on {{ $labels.server }}'
      description: systemd on {{ $labels.server }} has not had {{ $labels.name }} active for a minute.
      runbook_url: docs/runbooks/UnitDown.md
  - alert: DiskFull
    expr: node_filesystem_avail_bytes{mountpoint!~"/boot.*"} / node_filesystem_size_bytes{mountpoint!~"/boot.*"} < 0.05
    for: 1m
    labels:
      severity: critical
      tier: server
    annotations:
      summary: the disk {{ $labels.mountpoint }} of {{ $labels.server }} is full
      description: '{{ $value | humanizePercentage }} of it is left; databases stop when nothing is.'
      runbook_url: docs/runbooks/DiskFull.md
  - alert: ClockSkew
    expr: abs(node_time_seconds - timestamp(node_time_seconds)) > 1
    for: 2m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: the clock of {{ $labels.server }} is wrong
      description: It differs by {{ $value | humanizeDuration }} from its monitor's; leases and certificates depend on it.
      runbook_url: docs/runbooks/ClockSkew.md
- name: web
  rules:
  - alert: WebServerOut
    expr: label_replace(max by (exported_server) (haproxy_server_status{job="haproxy/metrics",proxy="web",state="DOWN"}) ==
      1, "server", "$1", "exported_server", "(.+)")
    for: 1m
    labels:
      severity: warning
      tier: web
    annotations:
      summary: the balancers send nothing to {{ $labels.server }}
      description: '{{ $labels.server }} has failed its health checks for a minute; the other web servers take its requests.'
      runbook_url: docs/runbooks/WebServerOut.md
- name: balancer
  rules:
  - alert: AddressHeldTwice
    expr: count by (address) (count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]10|203[.]0[.]113[.]11"}))
      > 1
    for: 20s
    labels:
      severity: critical
      tier: balancer
    annotations:
      summary: '{{ $labels.address }} is held by {{ $value }} balancers'
      description: 'The balancers cannot reach each other, so each has claimed the address: visitors reach either.'
      runbook_url: docs/runbooks/AddressHeldTwice.md
  - alert: AddressUnheld
    expr: absent(node_network_address_info{address="203.0.113.10"})
    for: 20s
    labels:
      severity: critical
      tier: balancer
      address: 203.0.113.10
    annotations:
      summary: no balancer holds 203.0.113.10
      description: 'No balancer that answers has 203.0.113.10: visitors who use it reach nothing.'
      runbook_url: docs/runbooks/AddressUnheld.md
  - alert: AddressUnheld
    expr: absent(node_network_address_info{address="203.0.113.11"})
    for: 20s
    labels:
      severity: critical
      tier: balancer
      address: 203.0.113.11
    annotations:
      summary: no balancer holds 203.0.113.11
      description: 'No balancer that answers has 203.0.113.11: visitors who use it reach nothing.'
      runbook_url: docs/runbooks/AddressUnheld.md
  - alert: AddressMoved
    expr: (count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]10|203[.]0[.]113[.]11"}) unless
      count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]10|203[.]0[.]113[.]11"} offset 5m))
      and on (address) count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]10|203[.]0[.]113[.]11"}
      offset 5m)
    for: 0s
    labels:
      severity: info
      tier: balancer
    annotations:
      summary: '{{ $labels.address }} moved to {{ $labels.server }}'
      description: '{{ $labels.server }} has taken {{ $labels.address }} over from another balancer within five minutes.'
      runbook_url: docs/runbooks/AddressMoved.md
- name: database
  rules:
  - alert: NoPrimary
    expr: (sum(patroni_primary) or vector(0)) == 0
    for: 45s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database has no primary
      description: 'No reachable PostgreSQL is primary: nothing can be written.'
      runbook_url: docs/runbooks/NoPrimary.md
  - alert: TwoPrimaries
    expr: sum(patroni_primary) > 1
    for: 20s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: '{{ $value }} PostgreSQL servers claim to be primary'
      description: Only the one that holds the lease in etcd may be written to; the endpoints use no other.
      runbook_url: docs/runbooks/TwoPrimaries.md
  - alert: PrimaryChanged
    expr: patroni_primary == 1 and on (server) patroni_primary offset 5m == 0
    for: 0s
    labels:
      severity: info
      tier: database
    annotations:
      summary: '{{ $labels.server }} became the primary'
      description: '{{ $labels.server }} has taken over within five minutes: a failover or a switchover.'
      runbook_url: docs/runbooks/PrimaryChanged.md
  - alert: FailsafeMode
    expr: max(patroni_failsafe_mode_is_active) == 1
    for: 30s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database runs without etcd
      description: 'The primary leads only because all replicas agree: one more loss and it must stop taking writes.'
      runbook_url: docs/runbooks/FailsafeMode.md
  - alert: NoSynchronousStandby
    expr: sum(patroni_sync_standby) + sum(patroni_quorum_standby) == 0
    for: 1m
    labels:
      severity: critical
      tier: database
    annotations:
      summary: no replica confirms writes
      description: 'A commit waits for a second server, and none is left to confirm it: writes hang, or are on one server.'
      runbook_url: docs/runbooks/NoSynchronousStandby.md
  - alert: ReplicaNotStreaming
    expr: patroni_replica == 1 and on (server) patroni_postgres_streaming == 0
    for: 2m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.server }} does not follow the primary'
      description: 'Its PostgreSQL has not streamed for two minutes: it falls behind and cannot take over.'
      runbook_url: docs/runbooks/ReplicaNotStreaming.md
  - alert: ReplicationLag
    expr: scalar(max(patroni_xlog_location)) - (patroni_xlog_replayed_location and on (server) patroni_replica == 1) > 16777216
    for: 2m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.server }} lags behind the primary'
      description: 'It has {{ $value | humanize1024 }}B yet to replay: reads go elsewhere, and it could not take over.'
      runbook_url: docs/runbooks/ReplicationLag.md
- name: cache
  rules:
  - alert: NoCachePrimary
    expr: (sum by (app) (redis_instance_info{role="master"}) or label_replace(vector(0), "app", "web", "", "")) == 0
    for: 30s
    labels:
      severity: critical
      tier: cache
    annotations:
      summary: the cache has no primary
      description: 'No reachable Valkey is primary: sessions cannot be written.'
      runbook_url: docs/runbooks/NoCachePrimary.md
  - alert: TwoCachePrimaries
    expr: sum by (app) (redis_instance_info{role="master"}) > 1
    for: 1m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: '{{ $value }} Valkey servers claim to be primary'
      description: The endpoints use the one that has replicas; what is written to the other is lost.
      runbook_url: docs/runbooks/TwoCachePrimaries.md
  - alert: CachePrimaryChanged
    expr: redis_instance_info{role="master"} and on (server, app) redis_instance_info{role="slave"} offset 5m
    for: 0s
    labels:
      severity: info
      tier: cache
    annotations:
      summary: '{{ $labels.server }} became the cache''s primary'
      description: '{{ $labels.server }} has taken over within five minutes.'
      runbook_url: docs/runbooks/CachePrimaryChanged.md
  - alert: CacheReplicaAlone
    expr: redis_master_link_up == 0
    for: 2m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: Valkey on {{ $labels.server }} does not follow its primary
      description: 'Its link has been down for two minutes: its data is becoming stale.'
      runbook_url: docs/runbooks/CacheReplicaAlone.md
- name: slow
  interval: 1m
  rules:
  - alert: EtcdDiskSlow
    expr: histogram_quantile(0.99, sum by (server, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.1
    for: 9m
    labels:
      severity: warning
      tier: etcd
    annotations:
      summary: the disk of {{ $labels.server }} is slow for etcd
      description: One write in a hundred takes more than {{ $value | humanizeDuration }}; leaders change for no reason.
      runbook_url: docs/runbooks/EtcdDiskSlow.md
  - alert: EtcdFull
    expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8
    for: 4m
    labels:
      severity: warning
      tier: etcd
    annotations:
      summary: etcd on {{ $labels.server }} is nearly full
      description: '{{ $value | humanizePercentage }} of its quota is used; past it, it refuses to write.'
      runbook_url: docs/runbooks/EtcdFull.md
  - alert: DiskFills
    expr: predict_linear(node_filesystem_avail_bytes{mountpoint!~"/boot.*"}[6h], 86400) < 0 and node_filesystem_avail_bytes{mountpoint!~"/boot.*"}
      / node_filesystem_size_bytes{mountpoint!~"/boot.*"} < 0.4
    for: 29m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: the disk {{ $labels.mountpoint }} of {{ $labels.server }} will be full within a day
      description: At the pace of the last six hours it lacks {{ $value | humanize1024 }}B in a day.
      runbook_url: docs/runbooks/DiskFills.md
  - alert: MemoryShort
    expr: node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.05
    for: 4m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.server }} has little memory left'
      description: '{{ $value | humanizePercentage }} of its memory is free or could be freed; the kernel kills a daemon when
        nothing is.'
      runbook_url: docs/runbooks/MemoryShort.md
  - alert: ProcessorBusy
    expr: avg by (server) (rate(node_cpu_seconds_total{mode="idle"}[5m])) < 0.05
    for: 14m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: the processors of {{ $labels.server }} are busy
      description: '{{ $value | humanizePercentage }} of their time was idle in the last minutes: work waits for its turn.'
      runbook_url: docs/runbooks/ProcessorBusy.md
  - alert: ConnectionTableFull
    expr: node_nf_conntrack_entries / node_nf_conntrack_entries_limit > 0.8
    for: 4m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.server }} is near its connection tracking limit'
      description: '{{ $value | humanizePercentage }} of the kernel''s table is in use; once it is full, new connections are
        dropped.'
      runbook_url: docs/runbooks/ConnectionTableFull.md
  - alert: PatchOverdue
    expr: bottomk(1, colonnade_patched_timestamp_seconds) < time() - 1814400
    for: 59m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.server }} lacks updates'
      description: No `colonnade patch` has succeeded there since {{ $value | humanizeTimestamp }}.
      runbook_url: docs/runbooks/PatchOverdue.md
  - alert: BalancerFull
    expr: haproxy_frontend_current_sessions{proxy="https"} / haproxy_frontend_limit_sessions{proxy="https"} > 0.8
    for: 4m
    labels:
      severity: warning
      tier: balancer
    annotations:
      summary: '{{ $labels.server }} is near its connection limit'
      description: '{{ $value | humanizePercentage }} of the connections that it may have are in use.'
      runbook_url: docs/runbooks/BalancerFull.md
  - alert: SlotKeepsWal
    expr: max by (server, slot_name) (pg_replication_slots_pg_wal_lsn_diff) > 2147483648
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the primary keeps much WAL for {{ $labels.slot_name }}
      description: '{{ $value | humanize1024 }}B wait for it; at 4 GB the slot is invalidated and the replica must be rebuilt.'
      runbook_url: docs/runbooks/SlotKeepsWal.md
  - alert: FailoverPaused
    expr: max(patroni_is_paused) == 1
    for: 9m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: Patroni is paused
      description: 'Automatic failover is off: a lost primary is not replaced.'
      runbook_url: docs/runbooks/FailoverPaused.md
  - alert: RestartPending
    expr: patroni_pending_restart == 1
    for: 14m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: PostgreSQL on {{ $labels.server }} waits for a restart
      description: A changed setting requires a restart, which has been pending for 15 minutes.
      runbook_url: docs/runbooks/RestartPending.md
  - alert: DatabaseConnectionsFull
    expr: sum by (server) (pg_stat_activity_count) / 100 > 0.8
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: PostgreSQL on {{ $labels.server }} is near its connection limit
      description: '{{ $value | humanizePercentage }} of 100 connections are in use.'
      runbook_url: docs/runbooks/DatabaseConnectionsFull.md
  - alert: BackupStorageDown
    expr: max(colonnade_backup_storage_up) == 0
    for: 14m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the storage of the backups does not answer
      description: New commits wait on the primary, 1 GB at most. The database can be restored to any moment until {{ with
        query "max(last_over_time(colonnade_backup_archived_timestamp_seconds[1d]))" }}{{ . | first | value | humanizeTimestamp
        }}{{ end }}.
      runbook_url: docs/runbooks/BackupStorageDown.md
  - alert: BackupOverdue
    expr: time() - max by (server) (colonnade_backup_newest_timestamp_seconds{server=~"db1|db2"}) > 50 * 3600
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: there is no new backup on {{ $labels.server }}
      description: The last one is {{ $value | humanizeDuration }} old; one is made each day.
      runbook_url: docs/runbooks/BackupOverdue.md
  - alert: ArchiveBehind
    expr: time() - max(colonnade_backup_archived_timestamp_seconds) > 1200
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the last commits are not archived
      description: Nothing of the last {{ $value | humanizeDuration }} can be restored.
      runbook_url: docs/runbooks/ArchiveBehind.md
  - alert: RecoveryGrows
    expr: colonnade_backup_recovery_seconds > 600 and colonnade_backup_recovery_seconds > 2 * min_over_time(colonnade_backup_recovery_seconds[14d])
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: restoring the database takes twice as long as two weeks ago
      description: The last test of a backup took {{ $value | humanizeDuration }} until the database answered.
      runbook_url: docs/runbooks/RecoveryGrows.md
  - alert: BackupNotRestorable
    expr: min(colonnade_backup_verified) == 0
    for: 4m
    labels:
      severity: critical
      tier: database
    annotations:
      summary: a backup could not be restored
      description: A server restores the newest backup each week and checks it. The last time it failed.
      runbook_url: docs/runbooks/BackupNotRestorable.md
  - alert: RulesFail
    expr: increase(prometheus_rule_evaluation_failures_total[4m]) > 0
    for: 4m
    labels:
      severity: warning
      tier: monitor
    annotations:
      summary: a rule on {{ $labels.server }} cannot be computed
      description: '{{ $value | humanize }} evaluations of {{ $labels.rule_group }} failed within four minutes.'
      runbook_url: docs/runbooks/RulesFail.md
  - alert: ReleaseMismatch
    expr: count by (app) (count by (app, release) (colonnade_release_info)) > 1
    for: 14m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: '{{ $labels.app }} runs in {{ $value }} releases'
      description: 'The servers have run different releases for 15 minutes: a deploy ended half-way.'
      runbook_url: docs/runbooks/ReleaseMismatch.md
  - alert: ErrorBudgetBurns
    expr: (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[1d])) / sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[1d])))
      > 0.003 and (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[2h])) /
      sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[2h]))) > 0.003 and sum(increase(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[1d]))
      > 10
    for: 0m
    labels:
      severity: warning
      tier: site
      window: 1d
    annotations:
      summary: visitors get errors
      description: '{{ $value | humanizePercentage }} of the requests of 1d were answered 5xx; the objective is 99.9% availability.
        At this rate a month''s error budget is used up in 10 days.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
  - alert: ErrorBudgetBurns
    expr: (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[3d])) / sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[3d])))
      > 0.001 and (sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[6h])) /
      sum(rate(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https"}[6h]))) > 0.001 and sum(increase(haproxy_frontend_http_responses_total{job="haproxy/metrics",proxy="https",code="5xx"}[3d]))
      > 10
    for: 0m
    labels:
      severity: warning
      tier: site
      window: 3d
    annotations:
      summary: visitors get errors
      description: '{{ $value | humanizePercentage }} of the requests of 3d were answered 5xx; the objective is 99.9% availability.
        At this rate a month''s error budget is used up in 30 days.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
  - alert: LatencyBudgetBurns
    expr: (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[1d])) / sum(rate(colonnade_request_duration_seconds_count[1d])))
      > 0.03 and (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[2h])) / sum(rate(colonnade_request_duration_seconds_count[2h])))
      > 0.03 and sum(increase(colonnade_request_duration_seconds_count[1d])) - sum(increase(colonnade_request_duration_seconds_bucket{le="1"}[1d]))
      > 10
    for: 0m
    labels:
      severity: warning
      tier: site
      window: 1d
    annotations:
      summary: visitors wait
      description: '{{ $value | humanizePercentage }} of the answers of 1d began later than 1s; the objective is that 99%
        do not.'
      runbook_url: docs/runbooks/LatencyBudgetBurns.md
  - alert: LatencyBudgetBurns
    expr: (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[3d])) / sum(rate(colonnade_request_duration_seconds_count[3d])))
      > 0.01 and (1 - sum(rate(colonnade_request_duration_seconds_bucket{le="1"}[6h])) / sum(rate(colonnade_request_duration_seconds_count[6h])))
      > 0.01 and sum(increase(colonnade_request_duration_seconds_count[3d])) - sum(increase(colonnade_request_duration_seconds_bucket{le="1"}[3d]))
      > 10
    for: 0m
    labels:
      severity: warning
      tier: site
      window: 3d
    annotations:
      summary: visitors wait
      description: '{{ $value | humanizePercentage }} of the answers of 3d began later than 1s; the objective is that 99%
        do not.'
      runbook_url: docs/runbooks/LatencyBudgetBurns.md
  - alert: CertificateEnds
    expr: colonnade_certificate_end_timestamp_seconds - time() < 7776000
    for: 4m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: a certificate of {{ $labels.server }} ends soon
      description: The certificate of {{ $labels.daemon }} expires in {{ $value | humanizeDuration }}.
      runbook_url: docs/runbooks/CertificateEnds.md
  - alert: CertificateEnds
    expr: colonnade_certificate_end_timestamp_seconds - time() < 1209600
    for: 4m
    labels:
      severity: critical
      tier: server
    annotations:
      summary: a certificate of {{ $labels.server }} ends soon
      description: The certificate of {{ $labels.daemon }} expires in {{ $value | humanizeDuration }}.
      runbook_url: docs/runbooks/CertificateEnds.md
  - alert: CacheFull
    expr: redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
    for: 9m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: Valkey on {{ $labels.server }} is nearly full
      description: '{{ $value | humanizePercentage }} of the memory that it may have is used; what has an expiry is dropped
        next.'
      runbook_url: docs/runbooks/CacheFull.md
