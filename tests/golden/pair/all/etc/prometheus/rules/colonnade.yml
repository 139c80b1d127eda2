# managed by colonnade: change colonnade.toml and apply, not this file
groups:
- name: recorded
  rules:
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(colonnade-web@1[b-z]?|colonnade-web@2[b-z]?|colonnade-notes@1[b-z]?)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: app
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(etcd)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: etcd
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(haproxy)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: balancer
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(nginx)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 1
    labels:
      tier: web
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(patroni)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: database
  - record: tier:spare:count
    expr: (sum(min by (server) (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"(valkey-server@web|valkey-server@notes|valkey-sentinel)[.]service",server=~"a|b|c"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")))
      or vector(0)) - 2
    labels:
      tier: cache
  - record: site:serves:bool
    expr: 0 * count(ALERTS{alertname="NoWorkerAnswers",alertstate="firing"}) or min(tier:spare:count{tier=~"app|etcd|balancer|web|database"})
      >= bool 0
  - record: site:event:timestamp
    expr: topk by (kind) (50, max by (kind, subject, text, cause, at) (colonnade_event_timestamp_seconds or last_over_time(site:event:timestamp[30m]))
      > time() - 2592000)
- name: urgent
  rules:
  - alert: TierDown
    expr: tier:spare:count < 0
    for: 30s
    labels:
      severity: critical
      tier: '{{ $labels.tier }}'
    annotations:
      summary: '{{ $labels.tier }}: too few are left to serve'
      description: 'The {{ $labels.tier }} tier lacks {{ $value }} of the servers that it needs. {{ if query "site:serves:bool
        == 1" }}The site serves{{ else }}The site does not serve{{ end }}. {{ range query "sort(tier:spare:count)" }}{{ .Labels.tier
        }}: {{ if lt .Value 0.0 }}does not serve{{ else }}can lose {{ .Value }} more{{ end }}. {{ end }}'
      runbook_url: docs/runbooks/TierDown.md
      steps: 'Look at:

        - Run `colonnade status`.

        - For the database and etcd: did the servers crash, or are they partitioned? A majority of the servers must reach
        each other.

        Do:

        - Bring back one server of that tier.

        - If two database servers are lost for good, turn them off and run `colonnade recover --lost SERVER --lost SERVER`:
        see Disasters.

        - Do not promote a second primary by hand. Servers without a majority refuse writes on purpose, so that no write is
        lost.'
  - alert: NoWorkerAnswers
    expr: max by (app) (label_replace(haproxy_backend_status{job="endpoints/metrics",proxy=~"app-.+",state="UP"}, "app", "$1",
      "proxy", "app-(.+)")) == 0 and max by (app) (label_replace(label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name=~"colonnade-[^-]+@[0-9]+b?[.]service"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)"),
      "app", "$1", "name", "colonnade-(.+)@.+")) == 1
    for: 50s
    labels:
      severity: critical
      tier: app
    annotations:
      summary: no worker of {{ $labels.app }} answers
      description: Its workers run, and all of them fail their health checks. Visitors get errors or no answer.
      runbook_url: docs/runbooks/NoWorkerAnswers.md
      steps: 'Look at:

        - `colonnade status` names the likely cause, and the command that helps.

        - `colonnade top` shows the queries, locks, paths and clients that keep the workers busy.

        - `colonnade logs --level error` shows the app''s tracebacks.

        Do:

        - If the workers hang: `colonnade restart`.

        - If the failures started with a deploy: `colonnade rollback`.

        - If a crawler overloads the app, add it to `deny_agents` or `deny` in `[access.NAME]`, and run `colonnade apply`.'
  - alert: EtcdNoLeader
    expr: etcd_server_has_leader == 0
    for: 30s
    labels:
      severity: critical
      tier: etcd
    annotations:
      summary: etcd on {{ $labels.server }} has no leader
      description: It cannot reach a majority of the members, so no primary can be elected through it.
      runbook_url: docs/runbooks/EtcdNoLeader.md
      steps: 'Look at:

        - Run `journalctl -u etcd -n 30` on a member.

        - Which members run? `colonnade status`

        Do:

        - Bring back enough members for a majority: two of three.

        - If the majority is lost for good, run `colonnade recover`: see Disasters.'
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
      steps: 'Look at:

        - `colonnade status` shows which tier cannot lose another server.

        - Look at the server''s console at your provider: is it on, and what did it print last?

        Do:

        - If the server is a load balancer and the site has no floating IP (`vip`), remove the server''s DNS records until
        it is back. `colonnade check` prints the records. Some clients wait for minutes before they try the next address.

        - Power the server on, or repair its network. The server rejoins by itself.

        - If the server is lost for good, keep it off and replace it. Rent a new server with your SSH key, and accept its
        host key, also in the spec''s `known_hosts`. In `colonnade.toml`, replace the old server with the new server. Use
        a new name, unless the address is the same. Run `colonnade apply`, correct the DNS records, and commit. No deploy
        is needed.

        - If the site had only this server, run `colonnade restore --from-nothing` instead of `apply`. That needs backups
        in a bucket.

        - Do not stop another server of a tier that can lose no more servers.'
  - alert: AddressHeldTwice
    expr: count by (address) (count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]40|203[.]0[.]113[.]41"}
      and timestamp(node_network_address_info{address=~"203[.]0[.]113[.]40|203[.]0[.]113[.]41"}) > time() - 30)) > 1
    for: 30s
    labels:
      severity: critical
      tier: balancer
    annotations:
      summary: '{{ $labels.address }} is held by {{ $value }} balancers'
      description: 'The balancers cannot reach each other, so each has claimed the address: visitors reach either.'
      runbook_url: docs/runbooks/AddressHeldTwice.md
      steps: 'Look at:

        - `colonnade status` names both load balancers.

        - Run `journalctl -u keepalived -n 20` on both load balancers.

        - Does your provider''s firewall allow IP protocol 112 between them?

        Do:

        - Repair the network between them. One load balancer then gives the address up at once.

        - If that takes long, run `systemctl stop keepalived` on the load balancer with fewer clients. Start keepalived again
        afterwards.'
  - alert: AddressUnheld
    expr: absent(node_network_address_info{address="203.0.113.40"})
    for: 30s
    labels:
      severity: critical
      tier: balancer
      address: 203.0.113.40
    annotations:
      summary: no balancer holds 203.0.113.40
      description: 'No balancer that answers has 203.0.113.40: visitors who use it reach nothing.'
      runbook_url: docs/runbooks/AddressUnheld.md
      steps: 'Look at:

        - `colonnade status`: is a load balancer healthy?

        - Run `journalctl -u keepalived -u haproxy -n 30` on the load balancers. A load balancer gives its address up if its
        HAProxy does not answer.

        - Run `curl -i localhost:8405/neighbours` on a load balancer. Status 503 means that the load balancer reaches no other
        load balancer and no web server. If those servers answer no ping either, the load balancer gives its addresses up,
        even if it is the last server.

        Do:

        - Restart HAProxy: `systemctl restart haproxy`, or run `colonnade apply`.

        - Bring back one other server, or repair the network between the servers. The addresses return within 2 s.

        - If the other servers are lost for good, turn them off and run `colonnade recover --lost SERVER --lost SERVER`.

        - If the other servers will return, and the site may serve without database writes until then, run `printf ''#!/bin/sh\n''
        >/etc/keepalived/haproxy-alive` on the last server. The next `colonnade apply` reverts this.

        - Meanwhile, if the site has a second virtual address, point the DNS records only to that address.'
  - alert: AddressUnheld
    expr: absent(node_network_address_info{address="203.0.113.41"})
    for: 30s
    labels:
      severity: critical
      tier: balancer
      address: 203.0.113.41
    annotations:
      summary: no balancer holds 203.0.113.41
      description: 'No balancer that answers has 203.0.113.41: visitors who use it reach nothing.'
      runbook_url: docs/runbooks/AddressUnheld.md
      steps: 'Look at:

        - `colonnade status`: is a load balancer healthy?

        - Run `journalctl -u keepalived -u haproxy -n 30` on the load balancers. A load balancer gives its address up if its
        HAProxy does not answer.

        - Run `curl -i localhost:8405/neighbours` on a load balancer. Status 503 means that the load balancer reaches no other
        load balancer and no web server. If those servers answer no ping either, the load balancer gives its addresses up,
        even if it is the last server.

        Do:

        - Restart HAProxy: `systemctl restart haproxy`, or run `colonnade apply`.

        - Bring back one other server, or repair the network between the servers. The addresses return within 2 s.

        - If the other servers are lost for good, turn them off and run `colonnade recover --lost SERVER --lost SERVER`.

        - If the other servers will return, and the site may serve without database writes until then, run `printf ''#!/bin/sh\n''
        >/etc/keepalived/haproxy-alive` on the last server. The next `colonnade apply` reverts this.

        - Meanwhile, if the site has a second virtual address, point the DNS records only to that address.'
  - alert: TwoPrimaries
    expr: sum(patroni_primary and timestamp(patroni_primary) > time() - 30) > 1
    for: 30s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: '{{ $value }} PostgreSQL servers claim to be primary'
      description: Only the one that holds the lease in etcd may be written to; the endpoints use no other.
      runbook_url: docs/runbooks/TwoPrimaries.md
      steps: 'Look at:

        - Run `patronictl -c /etc/patroni/config.yml list`: which server is the leader, and on which timeline?

        Do:

        - Run `systemctl restart patroni` on the primary that is not the leader. That server returns as a replica.

        - Do not write to that server meanwhile.'
  - alert: FailsafeMode
    expr: max(patroni_failsafe_mode_is_active) == 1
    for: 40s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database runs without etcd
      description: 'The primary leads only because all replicas agree: one more loss and it must stop taking writes.'
      runbook_url: docs/runbooks/FailsafeMode.md
      steps: 'Look at:

        - `colonnade status` shows the state of etcd.

        - Run `journalctl -u etcd -n 50` on the etcd members.

        Do:

        - Bring back a majority of the etcd members. Do not restart a database server before that.'
  - alert: NoSynchronousStandby
    expr: sum(patroni_sync_standby) + sum(patroni_quorum_standby) == 0
    for: 40s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: no replica confirms writes
      description: 'A commit waits for a second server, and none is left to confirm it: writes hang, or are on one server.'
      runbook_url: docs/runbooks/NoSynchronousStandby.md
      steps: 'Look at:

        - Do the replicas stream? `patronictl -c /etc/patroni/config.yml list`

        Do:

        - Bring back a replica. If the replicas run but do not stream, see ReplicaNotStreaming.

        - If writes must continue on one server meanwhile, run `colonnade recover`.'
  - alert: WritesHang
    expr: max(pg_stat_activity_max_tx_duration{wait_event="SyncRep"}) > 10
    for: 40s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: commits wait for a replica
      description: A transaction of {{ $value | humanizeDuration }} waits until a replica confirms its commit.
      runbook_url: docs/runbooks/WritesHang.md
      steps: 'Look at:

        - Run `colonnade status`. It tries a commit, and prints which replicas receive WAL.

        - Is a bulk write, an index build or an import running? Commits wait until one replica has received the WAL of that
        work.

        Do:

        - If a bulk write is the cause, wait, or cancel it.

        - Do not end a session whose `wait_event` is `SyncRep`. That makes its commit visible, although no replica has the
        commit.

        - If no replica receives WAL, see ReplicaNotStreaming.

        - If writes must continue on one server meanwhile, run `colonnade recover`.'
  - alert: DatabaseCorrupt
    expr: colonnade_postgres_corrupt == 1
    for: 20s
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database on {{ $labels.server }} is corrupt
      description: The file {{ $labels.file }} has a page with a wrong checksum. Queries and backups that read it fail.
      runbook_url: docs/runbooks/DatabaseCorrupt.md
      steps: 'Look at:

        - `colonnade status` shows which servers are corrupt, in which files, and which server is the primary.

        - Run `/etc/colonnade/patroni/corruption check` on each other database server. It reads the whole database.

        - Run `journalctl -k -p warning` on the server. If the kernel reports disk errors, replace the server instead of repairing
        the database.

        Do:

        - A replica is corrupt: run `/etc/colonnade/patroni/copy-anew` on the server. The program verifies the primary, asks
        for confirmation, and replaces the replica''s data with a copy of the primary.

        - The primary is corrupt: run `colonnade drain SERVER`, which makes a healthy replica the primary. Then run `/etc/colonnade/patroni/copy-anew`
        on the server, and `colonnade undrain SERVER`.

        - No server is healthy, or the site has only one database server: run `colonnade restore --to TIME` with the present
        time. The restore rebuilds the page from a good backup and the archive. Commits after that time are lost, so stop
        writes first.'
  - alert: NoCachePrimary
    expr: (sum by (app) (redis_instance_info{role="master"}) or label_replace(vector(0), "app", "web", "", "") or label_replace(vector(0),
      "app", "notes", "", "")) == 0
    for: 40s
    labels:
      severity: critical
      tier: cache
    annotations:
      summary: the cache of {{ $labels.app }} has no primary
      description: 'No reachable Valkey is primary: sessions cannot be written.'
      runbook_url: docs/runbooks/NoCachePrimary.md
      steps: 'Look at:

        - A site of one server has no Sentinel. There, read `journalctl -u valkey-server@APP`.

        - Which server do the Sentinels name? Run `/etc/colonnade/valkey/ask-sentinel SENTINEL PRIMARY APP` on a cache server.

        - How many Sentinels run? Two of three are needed.

        Do:

        - Bring back a majority of the cache servers. The Sentinels then promote a replica within seconds.

        - If the servers are lost for good, run `colonnade recover --lost SERVER --lost SERVER`.'
- name: site
  interval: 20s
  rules:
  - alert: TierAtMinimum
    expr: (tier:spare:count{tier=~"app|etcd|balancer|web|database|cache"} == 0) unless on () ALERTS{alertname="ServerDown",alertstate="firing"}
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
      steps: 'Look at:

        - `colonnade status` names the missing server.

        - Usually ServerDown or UnitDown fires too and shows the cause.

        Do:

        - Bring back the missing server, or replace it. Until then the next failure is an outage, and `colonnade apply` refuses
        to stop the tier''s other servers.'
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
        At this rate a month''s error budget lasts 2 days at most.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
      steps: 'Look at:

        - Do requests still fail? Then `colonnade status` names their paths, the likely cause and the command that helps.

        - When did the errors start? Compare with deploys and failovers on the dashboard.

        - Which requests fail, and why? `colonnade logs --level error` shows the 5xx responses and the app''s tracebacks.

        Do:

        - If the errors started with a deploy: `colonnade rollback`.

        - If only one server returns errors: `colonnade drain SERVER`.

        - Otherwise run the command that `status` names, and see the manual''s page "The site is down or slow".

        - If no request fails any more, wait. The alert ends within a twelfth of its `window`.'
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
        At this rate a month''s error budget lasts 5 days at most.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
      steps: 'Look at:

        - Do requests still fail? Then `colonnade status` names their paths, the likely cause and the command that helps.

        - When did the errors start? Compare with deploys and failovers on the dashboard.

        - Which requests fail, and why? `colonnade logs --level error` shows the 5xx responses and the app''s tracebacks.

        Do:

        - If the errors started with a deploy: `colonnade rollback`.

        - If only one server returns errors: `colonnade drain SERVER`.

        - Otherwise run the command that `status` names, and see the manual''s page "The site is down or slow".

        - If no request fails any more, wait. The alert ends within a twelfth of its `window`.'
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
      steps: 'Look at:

        - Which pages and queries are slow? Does a query wait for a lock, or a crawler take the time? `colonnade top --since
        1h`

        - Does QueriesWait, ProcessorBusy or ReplicationLag fire?

        Do:

        - If the slow responses started with a deploy: `colonnade rollback`.

        - If the site has more traffic than before, add app servers.

        - For other causes, see the manual''s page "The site is down or slow".'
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
      steps: 'Look at:

        - Which pages and queries are slow? Does a query wait for a lock, or a crawler take the time? `colonnade top --since
        1h`

        - Does QueriesWait, ProcessorBusy or ReplicationLag fire?

        Do:

        - If the slow responses started with a deploy: `colonnade rollback`.

        - If the site has more traffic than before, add app servers.

        - For other causes, see the manual''s page "The site is down or slow".'
- name: monitor
  interval: 20s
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
      steps: 'Look at:

        - Run `journalctl -u prometheus-alertmanager -n 20` on the monitor. It shows the receiver''s response.

        Do:

        - If a password or URL is wrong: `colonnade secrets set NAME`, then `colonnade apply`.

        - If a secret URL has another port than 443, add the port to `egress` in `[firewall]`.'
  - alert: AlertmanagersApart
    expr: (alertmanager_cluster_members < 3) unless on () ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: monitor
    annotations:
      summary: the Alertmanager of {{ $labels.server }} cannot reach its peers
      description: 'It counts {{ $value }} of 3: alerts may come twice.'
      runbook_url: docs/runbooks/AlertmanagersApart.md
      steps: 'Look at:

        - Run `journalctl -u prometheus-alertmanager -n 20` on each monitor.

        - Is TCP port 9094 open between the monitors?

        Do:

        - Repair the network between the monitors.

        - If an Alertmanager does not rejoin, run `systemctl restart prometheus-alertmanager` on its monitor.'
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
      steps: 'Look at:

        - The dashboard shows it under *info*.

        Do:

        - Nothing, as long as this alert fires.

        - If the external service alerts you, run `colonnade status` to see whether the monitors run.'
- name: app
  interval: 20s
  rules:
  - alert: UnitRestarts
    expr: (increase(node_systemd_service_restart_total{name=~"colonnade-(notes|notes-count|web)@.+"}[15m]) > 3 and node_systemd_service_restart_total{name=~"colonnade-(notes|notes-count|web)@.+"}
      > 3 and increase(node_systemd_service_restart_total{name=~"colonnade-(notes|notes-count|web)@.+"}[4m]) > 0 and on (server,
      name) node_systemd_unit_state{state=~"active|activating"} == 1) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: '{{ $labels.name }} keeps restarting on {{ $labels.server }}'
      description: It has exited {{ $value | printf "%.0f" }} times in 15 minutes, and systemd starts it again each time.
      runbook_url: docs/runbooks/UnitRestarts.md
      steps: 'Look at:

        - Read the unit''s last lines before each exit: `colonnade logs --unit UNIT`. The alert names the UNIT.

        - Did the unit run out of memory? `colonnade status` says so.

        Do:

        - If the last deploy caused the exits: `colonnade rollback`

        - If one task in the queue crashes the process, remove that task.

        - If the process is meant to exit after some work, set `settle = 0` for that process, and run `colonnade apply`.'
  - alert: JobFailed
    expr: (max by (app, name) (colonnade_job_failure_timestamp_seconds{name=~"colonnade-notes-tidy"}) > max by (app, name)
      (colonnade_job_success_timestamp_seconds{name=~"colonnade-notes-tidy"})) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 20s
    labels:
      severity: warning
      tier: app
    annotations:
      summary: the job {{ $labels.name }} has failed
      description: Its last run ended with an error, or was lost with its server, at {{ $value | humanizeTimestamp }}.
      runbook_url: docs/runbooks/JobFailed.md
      steps: 'Look at:

        - The job''s output. For the job `tidy` of the app `web`: `colonnade logs --unit ''colonnade-web-tidy*'' --since 1d`

        - The exit status of its last runs: `colonnade psql -- -c "SELECT began, ended, server, status FROM colonnade.runs
        WHERE job = ''tidy'' ORDER BY began DESC LIMIT 5"`

        Do:

        - Repair the job, and deploy.

        - To run the job before its next time: `colonnade run-once JOB`, with the job''s name in the spec'
  - alert: JobMissed
    expr: (max by (app, name) (colonnade_job_due_timestamp_seconds{name=~"colonnade-notes-tidy"}) < time() - 300) unless on
      (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 20s
    labels:
      severity: warning
      tier: app
    annotations:
      summary: the job {{ $labels.name }} has not run
      description: It was due at {{ $value | humanizeTimestamp }}, and no server has started it.
      runbook_url: docs/runbooks/JobMissed.md
      steps: 'Look at:

        - `colonnade status` shows whether the job''s timer is stopped, or the database has no primary.

        - What did the servers log? For the job `tidy` of the app `web`: `colonnade logs --unit ''colonnade-web-tidy*'' --since
        1d`

        - When did it last run, and with which exit status? `colonnade psql -- -c "SELECT began, ended, server, status FROM
        colonnade.runs WHERE job = ''tidy'' ORDER BY began DESC LIMIT 5"`

        - Was the database restored since? A restore also removes the records of later runs.

        Do:

        - If a timer was stopped by hand: `colonnade restart`

        - To run the job now: `colonnade run-once JOB`, with the job''s name in the spec'
  - alert: WorkerOut
    expr: (label_replace(label_replace(min by (proxy, worker) (label_replace(max by (proxy, exported_server) (haproxy_server_status{job="endpoints/metrics",proxy=~"app-.+",state="DOWN"}),
      "worker", "$1", "exported_server", "(.+-[0-9]+)b?([.]http)?")) == 1, "exported_server", "$1", "worker", "(.+)"), "server",
      "$1", "exported_server", "(.+)-[0-9]+")) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: worker {{ $labels.exported_server }} gets no requests
      description: It has failed its health checks for a minute. Healthy workers take its requests, if any are left.
      runbook_url: docs/runbooks/WorkerOut.md
      steps: 'Look at:

        - Run `colonnade logs --unit ''colonnade-APP@N*'' --on SERVER`. Worker `N` runs as the instance `N` or `Nb`, and each
        deploy or restart switches between the two.

        - Does the `health` page need the database or another service? It should not.

        - Are all workers of one server unhealthy? On a web server, run `journalctl -u colonnade-endpoints -g readiness-`.
        An app server is not ready if it cannot reach the primary while other app servers can, or if its folder of uploads
        is not mounted.

        Do:

        - systemd restarts workers that end. A worker that hangs is replaced after the app''s `timeout`, and for Python `colonnade
        logs --app APP` then has the path and the stack. `colonnade restart` replaces all workers of the app without downtime.

        - If the failures started with a deploy: `colonnade rollback`.'
  - alert: QueriesWait
    expr: (sum by (server, database) (pgbouncer_pools_client_waiting_connections) > 0 and (max by (server, database) (pgbouncer_pools_client_maxwait_seconds)
      > 1 or sum by (server, database) (pgbouncer_pools_server_active_connections) == 0)) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: app
    annotations:
      summary: queries to {{ $labels.database }} wait on {{ $labels.server }}
      description: '{{ $value }} clients wait for a connection: the pool is exhausted or paused, or there is no primary.'
      runbook_url: docs/runbooks/QueriesWait.md
      steps: 'Look at:

        - Does NoPrimary fire?

        - Is PgBouncer paused? Then no query works on that server. `systemctl kill -s USR2 --kill-whom=main pgbouncer` resumes
        PgBouncer, and is harmless if PgBouncer is not paused.

        - Which queries are slow, and who waits for a lock? `colonnade top`. For the queries that run now, in `colonnade psql
        --admin`: `SELECT pid, now() - query_start, query FROM pg_stat_activity WHERE state = ''active'' ORDER BY 2 DESC LIMIT
        5;`

        Do:

        - End the slow query: `SELECT pg_terminate_backend(PID);`.

        - If there are many fast queries, use larger database servers. They get larger pools.'
- name: database
  interval: 20s
  rules:
  - alert: TransactionOld
    expr: (max by (server, datname) (pg_stat_activity_max_tx_duration{backend_type="client backend"}) > 3600) unless on (server)
      ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: a transaction in {{ $labels.datname }} on {{ $labels.server }} has been open for over an hour
      description: It began {{ $value | humanizeDuration }} ago. Vacuum cannot remove the rows that it may still read.
      runbook_url: docs/runbooks/TransactionOld.md
      steps: 'Look at:

        - Which session is it? On the alert''s server, in `runuser -u postgres psql`: `SELECT pid, usename, application_name,
        state, now() - xact_start, query FROM pg_stat_activity WHERE xact_start < now() - interval ''1 hour'';`

        Do:

        - If the transaction is a report, a migration or an export that you want, let it finish.

        - Otherwise end the session on that server: `SELECT pg_terminate_backend(PID);`. Its changes are rolled back.

        - If its state is `idle in transaction`, a program has forgotten to commit. To end such sessions automatically, set
        `idle_in_transaction_session_timeout` in `[postgres] settings`.'
  - alert: PreparedTransactionOld
    expr: (max by (datname) (pg_prepared_xacts_oldest_seconds) > 3600) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: a prepared transaction in {{ $labels.datname }} has waited for over an hour
      description: It was prepared {{ $value | humanizeDuration }} ago. It keeps its locks, and vacuum removes no newer row.
      runbook_url: docs/runbooks/PreparedTransactionOld.md
      steps: 'Look at:

        - In `colonnade psql --admin`: `SELECT gid, prepared, owner, database FROM pg_prepared_xacts;`

        - Have the other systems that took part in this transaction committed it? Ask the program that coordinates them.

        Do:

        - Connect to that database: `colonnade psql --app DATABASE`.

        - Decide as the other systems did: `COMMIT PREPARED ''GID'';` or `ROLLBACK PREPARED ''GID'';`.'
  - alert: NoPrimary
    expr: (sum(patroni_primary) or vector(0)) == 0
    for: 1m
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database has no primary
      description: 'No reachable PostgreSQL is primary: nothing can be written.'
      runbook_url: docs/runbooks/NoPrimary.md
      steps: 'Look at:

        - Run `colonnade status`: it names the servers that do not answer, and says why the election waits.

        - Run `patronictl -c /etc/patroni/config.yml list` on a database server.

        - Run `journalctl -u patroni -n 50`. The usual reason is that Patroni cannot reach etcd: see EtcdNoLeader.

        Do:

        - First start the lost servers, until a majority of the etcd members runs. Without that majority, Patroni elects no
        primary.

        - Then start the other database servers. A server has no vote until it has replayed its WAL.

        - Drained servers are not promoted. `colonnade status` names them; run `colonnade undrain SERVER`.

        - If all servers are back and there is still no primary, run `colonnade recover`. It says what may be lost, and asks
        for confirmation.

        - If servers are lost for good, turn them off and run `colonnade recover --lost SERVER --lost SERVER`: see Disasters.'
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
      steps: 'Look at:

        - Run `patronictl -c /etc/patroni/config.yml history`.

        Do:

        - Nothing, if you know the reason. Otherwise read `journalctl -u patroni` on the former primary.'
  - alert: ReplicaNotStreaming
    expr: (patroni_replica == 1 and on (server) patroni_postgres_streaming == 0) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.server }} does not follow the primary'
      description: 'Its PostgreSQL has not streamed for two minutes: it falls behind and cannot take over.'
      runbook_url: docs/runbooks/ReplicaNotStreaming.md
      steps: 'Look at:

        - `colonnade status` shows the progress of a copy.

        - Run `journalctl -u colonnade-heal -u patroni -n 50` on the replica.

        Do:

        - Wait if the replica is fetching WAL from the archive, is copying the primary, or is waiting until another replica
        has copied the primary. A replica without progress is copied after a minute, or after ten if PostgreSQL does not start.

        - Otherwise repair what the journal names, such as a full disk. To replace the replica''s data with a new copy of
        the primary, run `/etc/colonnade/patroni/copy-anew` on the replica.

        - If the copy is refused because the primary is corrupt, follow DatabaseCorrupt first.'
  - alert: ReplicationLag
    expr: (scalar(max(patroni_xlog_location)) - (patroni_xlog_replayed_location and on (server) patroni_replica == 1) > 16777216)
      unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.server }} lags behind the primary'
      description: 'It has {{ $value | humanize1024 }}B yet to replay: reads go elsewhere, and a failover takes longer.'
      runbook_url: docs/runbooks/ReplicationLag.md
      steps: 'Look at:

        - Is the replica''s disk or processor slower than the primary''s?

        - Does a long query delay the replica? On the replica, in `runuser -u postgres psql`: `SELECT pid, now() - xact_start,
        query FROM pg_stat_activity ORDER BY 2 DESC NULLS LAST LIMIT 5;`

        Do:

        - End that query, or wait until it ends.

        - If a bulk load causes the lag, slow it down or let it finish.'
  - alert: AppConnectionsFull
    expr: ((sum by (server, usename) (pg_stat_activity_count{usename="web"}) / 92 or sum by (server, usename) (pg_stat_activity_count{usename="notes"})
      / 89) >= 0.9) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.usename }} is at its limit of connections on {{ $labels.server }}'
      description: '{{ $value | humanizePercentage }} are in use. `colonnade top` shows what holds them.'
      runbook_url: docs/runbooks/AppConnectionsFull.md
      steps: 'Look at:

        - `colonnade top` shows the limit, the connections of each unit, and the queries that run or wait for a lock.

        - `colonnade status` lists old copies of workers and processes, which keep their connections.

        Do:

        - If queries wait for a lock, end its holder with the command that `colonnade top` prints.

        - If most connections are idle, requests hang or the app leaks connections. `colonnade restart` frees them.

        - If old copies need not finish their work: `colonnade restart --kill-old`

        - Make the app''s own pool smaller. During a deploy the old and the new workers are connected at once.

        - If the app really needs more, raise `connections` in `[apps.NAME.database]`, and run `colonnade apply`. The change
        can restart PostgreSQL.'
  - alert: BackupsPruned
    expr: (time() - max by (server) (colonnade_backup_pruned_timestamp_seconds{server=~"a|b"}) < 86400) unless on (server)
      ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: '{{ $labels.server }} deletes backups for lack of room'
      description: The database cannot go back as far as `days` says. It last deleted some {{ $value | humanizeDuration }}
        ago.
      runbook_url: docs/runbooks/BackupsPruned.md
      steps: 'Look at:

        - How far back can you still restore? `colonnade backup list`

        - What fills the disk? See DiskLow.

        Do:

        - Give the server a larger disk, or name a `bucket` in `[backups]`. A backup on the server needs as much free space
        as the database has data.

        - If a shorter time is enough for you, lower `days`.'
  - alert: ArchiveGap
    expr: (max by (server) (time() - colonnade_backup_gap_timestamp_seconds{server=~"a|b"} < 3600 and on () max(time() - colonnade_backup_gap_timestamp_seconds{server=~"a|b"})
      < 3600 or min_over_time(colonnade_backup_gap{server=~"a|b"}[1h]) == 1)) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: WAL is missing in the archive on {{ $labels.server }}
      description: From there the database cannot be restored to a time between the gap and the next good backup.
      runbook_url: docs/runbooks/ArchiveGap.md
      steps: 'Look at:

        - Is there a backup after the gap? `colonnade backup list` prints the earliest time to which you can restore.

        - Why was WAL dropped? Usually the storage was unreachable for a long time, or while the primary stopped. See `colonnade
        logs -u patroni --grep archive-push --since 1d`.

        Do:

        - If there is no new backup, run `colonnade backup now`. If that fails, see BackupFailed.'
- name: server
  interval: 20s
  rules:
  - alert: TargetDown
    expr: (up == 0) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.component }} on {{ $labels.server }} exports no metrics'
      description: '{{ $labels.job }} at {{ $labels.instance }} has not answered for a minute: it is down, hung, or unreachable.'
      runbook_url: docs/runbooks/TargetDown.md
      steps: 'Look at:

        - `colonnade status`: is the daemon healthy?

        - Run `systemctl status UNIT` and `journalctl -u UNIT -n 50` on the server. The alert names the daemon, and `systemctl
        list-units --all` shows its UNIT.

        Do:

        - Restart the daemon: `systemctl restart UNIT`.

        - If the daemon answers on the server itself, check the firewall: `colonnade plan` shows differences from the spec.'
  - alert: UnitDown
    expr: (label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active",name!~".+@[0-9]+[b-z]?-run[.]service"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")
      == 0 unless on (server, name) (label_replace(label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="active"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)"),
      "app", "$1", "name", "colonnade-([^-@]+)-.+@[0-9]+[b-z]?[.]service") and on (server, app) colonnade_app_paused == 1
      or label_replace(max by (server, unit) (label_replace(label_replace(node_systemd_unit_state{state="deactivating",name=~"colonnade-([^-@]+)-.+@[0-9]+[b-z]?[.]service"},
      "unit", "$1", "name", "(.+)"), "unit", "$1$2", "name", "(.+@[0-9]+)[b-z]([.]service)")), "name", "$1", "unit", "(.+)")
      == 1)) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: '{{ $labels.name }} does not run on {{ $labels.server }}'
      description: systemd on {{ $labels.server }} has not had {{ $labels.name }} active for a minute.
      runbook_url: docs/runbooks/UnitDown.md
      steps: 'Look at:

        - Run `colonnade logs --unit UNIT`, and `systemctl status UNIT` on the server. The alert names the UNIT.

        - Did one of its files change? `colonnade plan`

        Do:

        - Run `colonnade apply`. It starts all units that should run. For a worker or a process of an app, `colonnade restart`
        does that too.

        - If the unit fails again, its journal has the reason: a full disk, a port in use, or an edited file.

        - A member of etcd with old or damaged data joins anew by itself after three crashes, if the other members have a
        quorum. Without a quorum, run `colonnade recover`.'
  - alert: DiskFull
    expr: node_filesystem_avail_bytes{mountpoint!~"/boot.*"} / node_filesystem_size_bytes{mountpoint!~"/boot.*"} < 0.05
    for: 1m
    labels:
      severity: critical
      tier: server
    annotations:
      summary: the disk {{ $labels.mountpoint }} of {{ $labels.server }} is full
      description: '{{ $value | humanizePercentage }} of it is left; {{ if match "^/srv/colonnade-disks/" $labels.mountpoint
        }}the writes of this disk''s app fail{{ else }}databases stop{{ end }} when nothing is.'
      runbook_url: docs/runbooks/DiskFull.md
      steps: 'Look at:

        - What is large? `du -xh --max-depth=3 / | sort -h | tail`, with the disk''s path in place of `/`

        - Which tables are large? `colonnade psql -- -c "SELECT relid::regclass, pg_size_pretty(pg_total_relation_size(relid))
        FROM pg_stat_user_tables ORDER BY pg_total_relation_size(relid) DESC LIMIT 10"`

        - How large are the logs? `journalctl --disk-usage`, and on web servers `du -h /var/log/colonnade-nginx`

        - Does the primary keep WAL for a missing replica? See SlotKeepsWal.

        Do:

        - Free some space: `journalctl --vacuum-size=100M`, `apt-get clean`, your own old files.

        - Never delete files below `/var/lib/postgresql`.

        - If writes hang or PostgreSQL is down, run `colonnade db make-room`. Each database server has two ballast files,
        which only hold space in reserve. The command deletes one ballast file on each server, waits until a commit succeeds,
        and lists the largest tables.

        - Immediately afterwards, empty a table that you can do without: `colonnade psql -- -c "TRUNCATE events"`. `DROP TABLE`
        and `DROP INDEX` work too. `DELETE` and `VACUUM FULL` need more space than they free.

        - If the app has filled the freed space meanwhile, delete the second ballast file and empty the table in one line:
        `colonnade db make-room && colonnade psql -- -c "TRUNCATE events"`

        - If a replica stays down because it cannot replay as far as that commit, give the replica a new copy of the primary:
        see ReplicaNotStreaming.

        - Stop what has filled the table, or give the servers larger disks. The servers create the ballast files again when
        that leaves a tenth of the disk free.'
  - alert: ClockSkew
    expr: (abs(node_time_seconds - timestamp(node_time_seconds)) > 1) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: the clock of {{ $labels.server }} is wrong
      description: It differs by {{ $value | humanizeDuration }} from its monitor's; leases and certificates depend on it.
      runbook_url: docs/runbooks/ClockSkew.md
      steps: 'Look at:

        - Run `chronyc tracking` and `chronyc sources` on the server.

        Do:

        - Run `systemctl restart chrony`, then `chronyc makestep`.

        - If no time source answers, allow UDP port 123, or set `ntp` in `[base]` to servers that you can reach.'
- name: web
  interval: 20s
  rules:
  - alert: WebServerOut
    expr: (label_replace(max by (exported_server) (haproxy_server_status{job="haproxy/metrics",proxy="web",state="DOWN"})
      == 1, "server", "$1", "exported_server", "(.+)")) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: web
    annotations:
      summary: the balancers send nothing to {{ $labels.server }}
      description: '{{ $labels.server }} has failed its health checks for a minute; the other web servers take its requests.'
      runbook_url: docs/runbooks/WebServerOut.md
      steps: 'Look at:

        - Run `colonnade status`, then `systemctl status nginx` and `journalctl -u nginx -n 50` on the server.

        - `journalctl -u haproxy` on a load balancer names the step of the check that failed. Step 1 is the TCP connection.
        Step 4 is the HTTP response, and also fails if the TLS handshake fails.

        - `colonnade trace URL` shows each hop of a request.

        Do:

        - Run `systemctl restart nginx` on the server. `nginx -t` shows errors in its configuration.'
- name: balancer
  interval: 20s
  rules:
  - alert: AddressMoved
    expr: (count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]40|203[.]0[.]113[.]41"}) unless
      count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]40|203[.]0[.]113[.]41"} offset 5m))
      and on (address) count by (address, server) (node_network_address_info{address=~"203[.]0[.]113[.]40|203[.]0[.]113[.]41"}
      offset 5m)
    for: 0s
    labels:
      severity: info
      tier: balancer
    annotations:
      summary: '{{ $labels.address }} moved to {{ $labels.server }}'
      description: '{{ $labels.server }} has taken {{ $labels.address }} over from another balancer within five minutes.'
      runbook_url: docs/runbooks/AddressMoved.md
      steps: 'Look at:

        - Did the former load balancer crash, or did its HAProxy restart? With two addresses, the address moves back by itself.

        Do:

        - Nothing.'
- name: cache
  interval: 20s
  rules:
  - alert: TwoCachePrimaries
    expr: (sum by (app) (redis_instance_info{role="master"} and timestamp(redis_instance_info{role="master"}) > time() - 30)
      > 1) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 1m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: '{{ $value }} Valkey servers of {{ $labels.app }} claim to be primary'
      description: The endpoints use the one that has replicas; what is written to the other is lost.
      runbook_url: docs/runbooks/TwoCachePrimaries.md
      steps: 'Look at:

        - Run `/etc/colonnade/valkey/ask APP INFO replication` on both servers.

        Do:

        - Run `systemctl restart valkey-server@APP` on the server without replicas. Valkey then asks the Sentinels for the
        primary.'
  - alert: CachePrimaryChanged
    expr: redis_instance_info{role="master"} and on (server, app) redis_instance_info{role="slave"} offset 5m
    for: 0s
    labels:
      severity: info
      tier: cache
    annotations:
      summary: '{{ $labels.server }} became the cache''s primary of {{ $labels.app }}'
      description: '{{ $labels.server }} has taken over within five minutes.'
      runbook_url: docs/runbooks/CachePrimaryChanged.md
      steps: 'Look at:

        - Did the former primary crash or restart?

        Do:

        - Nothing.'
  - alert: CacheReplicaAlone
    expr: (redis_master_link_up == 0) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: Valkey of {{ $labels.app }} on {{ $labels.server }} does not follow its primary
      description: 'Its link has been down for two minutes: its data is becoming stale.'
      runbook_url: docs/runbooks/CacheReplicaAlone.md
      steps: 'Look at:

        - Which primary does the replica use? Run `/etc/colonnade/valkey/ask APP INFO replication` on the replica.

        Do:

        - Run `systemctl restart valkey-server@APP` on the replica. Valkey then asks the Sentinels for the primary.'
  - alert: QueueStuck
    expr: (max by (app, queue) (colonnade_queue_stalled_seconds > 480 and on (server, app) redis_instance_info{role="master"})
      unless on (app) colonnade_app_paused == 1) unless on (server) ALERTS{alertname="ServerDown",alertstate="firing"}
    for: 2m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: 'no task has left the queue {{ $labels.queue }} of {{ $labels.app }}: its processes are all busy, or stuck'
      description: Tasks wait there, and none has left for {{ $value | humanizeDuration }}.
      runbook_url: docs/runbooks/QueueStuck.md
      steps: 'Look at:

        - `colonnade status` shows whether the app''s processes run.

        - What did the queue''s worker log? For the process `tasks` of the app `web`: `colonnade logs --unit ''colonnade-web-tasks@*''
        --since 30min`

        - Does the command of a process name this queue? Most workers take only their default queue.

        Do:

        - If all workers are busy with long tasks, do not restart them, because a restart ends those tasks after `drain` seconds.
        Raise the process''s `count`, or give those tasks a queue of their own.

        - If the worker hangs or has lost its connection: `colonnade restart PROCESS`, with the process''s name in the spec

        - If that happened after a failover, remove `restart_after_failover = false` from the spec, and run `colonnade apply`.

        - If no process takes this queue, add the queue to a worker''s command, and run `colonnade apply`.

        - If the app no longer uses the queue, empty it with your library''s command, such as `colonnade exec -- celery -A
        MODULE purge -f -Q NAME`.'
- name: slow
  interval: 1m
  rules:
  - alert: WraparoundNear
    expr: max by (datname) ({__name__=~"pg_database_wraparound_age_dat(frozenxid|minmxid)_seconds"}) > 500000000
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the database {{ $labels.datname }} is running out of transaction IDs
      description: '{{ $value | humanize }} IDs are in use. At 2.1G PostgreSQL refuses all writes.'
      runbook_url: docs/runbooks/WraparoundNear.md
      steps: 'Look at:

        - Run `colonnade doctor`. It names the transaction, temporary table or replication slot that holds vacuum back, and
        estimates the days left.

        - Is a vacuum running? In `colonnade psql --admin`: `SELECT datname, relid, phase FROM pg_stat_progress_vacuum;`

        Do:

        - End what holds vacuum back, with the command that `doctor` prints.

        - Then, on the primary: `runuser -u postgres -- vacuumdb --all --freeze`. Reads and writes go on meanwhile.'
  - alert: WraparoundNear
    expr: max by (datname) ({__name__=~"pg_database_wraparound_age_dat(frozenxid|minmxid)_seconds"}) > 1000000000
    for: 4m
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the database {{ $labels.datname }} is running out of transaction IDs
      description: '{{ $value | humanize }} IDs are in use. At 2.1G PostgreSQL refuses all writes.'
      runbook_url: docs/runbooks/WraparoundNear.md
      steps: 'Look at:

        - Run `colonnade doctor`. It names the transaction, temporary table or replication slot that holds vacuum back, and
        estimates the days left.

        - Is a vacuum running? In `colonnade psql --admin`: `SELECT datname, relid, phase FROM pg_stat_progress_vacuum;`

        Do:

        - End what holds vacuum back, with the command that `doctor` prints.

        - Then, on the primary: `runuser -u postgres -- vacuumdb --all --freeze`. Reads and writes go on meanwhile.'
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
      steps: 'Look at:

        - What else writes to that disk? Run `apt-get install iotop`, then `iotop -o`.

        Do:

        - Move the other program to another disk.

        - Or give etcd its own servers in `[servers.etcd]`.'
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
      steps: 'Look at:

        - Which keys fill etcd? Run this on an etcd member, with the address of that member: `/etc/colonnade/etcd/ask https://ADDRESS:2379
        get / --prefix --keys-only | cut -d/ -f2-3 | sort | uniq -c`

        Do:

        - Stop the program that writes these keys, and delete them. Never delete keys below `/service/`, which are Patroni''s:
        `/etc/colonnade/etcd/ask https://ADDRESS:2379 del --prefix PREFIX`

        - Read the revision: `/etc/colonnade/etcd/ask https://ADDRESS:2379 endpoint status -w fields | grep Revision`

        - Drop older revisions: `/etc/colonnade/etcd/ask https://ADDRESS:2379 compaction --physical --command-timeout=5m REVISION`

        - On one member after the other: `/etc/colonnade/etcd/ask https://ADDRESS:2379 defrag --command-timeout=5m`

        - Allow writes again: `/etc/colonnade/etcd/ask https://ADDRESS:2379 alarm disarm`'
  - alert: DiskLow
    expr: node_filesystem_avail_bytes{mountpoint!~"/boot.*"} / node_filesystem_size_bytes{mountpoint!~"/boot.*"} < 0.25
    for: 29m
    labels:
      severity: warning
      tier: server
    annotations:
      summary: the disk {{ $labels.mountpoint }} of {{ $labels.server }} is three quarters full
      description: '{{ $value | humanizePercentage }} of it is left.'
      runbook_url: docs/runbooks/DiskLow.md
      steps: 'Look at:

        - What is large? `du -xh --max-depth=3 / | sort -h | tail`, with the disk''s path in place of `/`

        - On a database server, which tables are large? DiskFull has the query.

        Do:

        - Delete what you do not need, or give the server a larger disk.

        - If `/var/lib/pgbackrest` is large, name a `bucket` in `[backups]`, or lower `days`.'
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
      steps: 'Look at:

        - What grows? Run `du -xh --max-depth=3 /var | sort -h | tail` now and in ten minutes.

        Do:

        - Follow DiskFull. Nothing has failed yet.'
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
      steps: "Look at:\n- Which processes are large? `ps aux --sort=-rss | head`\n- Are an app's temporary files large? They
        are in memory too. `colonnade restart` deletes them.\n- Has a worker run out of memory in the last day, or are old
        copies still finishing their work? `colonnade status`\n- Has the kernel killed a process? `journalctl -k | grep -i
        oom`\nDo:\n- If old copies need not finish their work: `colonnade restart --kill-old`\n- If the app uses the memory,
        set fewer `workers` or fix its memory leak. With `memory = \"\u2026\"` for the app, a worker restarts at that size.\n-
        If queries use the memory, lower `work_mem`.\n- If other programs use the server, limit this site's share with `memory
        = \"\u2026\"` for the server in the spec.\n- Otherwise use a larger server."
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
      steps: 'Look at:

        - Which process? Run `top` on the server.

        - Does the site have more requests than usual, or does each request need more time?

        Do:

        - If the load started with a deploy: `colonnade rollback`.

        - If the app uses the processors, add an app server: `colonnade scale app --add NAME=ADDRESS`.'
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
      steps: 'Look at:

        - Compare `cat /proc/sys/net/netfilter/nf_conntrack_count /proc/sys/net/netfilter/nf_conntrack_max`.

        - Which clients have most connections? `ss -Htn | awk ''{print $5}'' | sed ''s/:[0-9]*$//'' | sort | uniq -c | sort
        -n | tail`

        Do:

        - If one client has most of the connections, lower `rate` and `connections` in `[balance]`.

        - If the traffic is legitimate, add memory, which enlarges the table at the next `apply`, or add a load balancer.'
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
      steps: 'Look at:

        - Does cron or CI still run `colonnade patch`? The output of the last run has the error.

        - `colonnade patch --dry-run` lists the missing updates, and anything that would stop the run.

        Do:

        - Remove the cause, then run `colonnade patch`. It continues where it stopped. See Updates.'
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
      steps: 'Look at:

        - Which clients have most connections? `echo ''show table per_address'' | socat stdio /run/haproxy/admin.sock | sort
        -t= -k6 -n | tail`

        - Which packets does the firewall drop? `nft list chain inet colonnade limit_80`

        Do:

        - If one address has most of the connections, lower `rate` and `connections` in `[balance]`.

        - If the traffic is legitimate, add a load balancer and a virtual address.'
  - alert: SlotKeepsWal
    expr: max by (server, slot_name) (pg_replication_slots_pg_wal_lsn_diff) > 1610612736
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the primary keeps much WAL for {{ $labels.slot_name }}
      description: '{{ $value | humanize1024 }}B wait for it; at twice that the replica needs the archive or a new copy.'
      runbook_url: docs/runbooks/SlotKeepsWal.md
      steps: 'Look at:

        - Which replica? The replication slot has the name of its server.

        Do:

        - Bring back the replica, or remove it: `colonnade scale --remove SERVER`.'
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
      steps: 'Look at:

        - Who paused it? `journalctl -u patroni | grep -i pause`

        Do:

        - Run `patronictl -c /etc/patroni/config.yml resume SITE`.'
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
      steps: 'Look at:

        - Run `patronictl -c /etc/patroni/config.yml list`.

        Do:

        - Run `colonnade apply`. It restarts the replicas, and then the primary after a switchover.

        - If the setting was changed by hand, restart one server at a time, replicas first: `colonnade drain SERVER`, `patronictl
        -c /etc/patroni/config.yml restart SITE SERVER`, `colonnade undrain SERVER`.'
  - alert: DatabaseConnectionsFull
    expr: sum by (server) (pg_stat_activity_count) / 200 > 0.8
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: PostgreSQL on {{ $labels.server }} is near its connection limit
      description: '{{ $value | humanizePercentage }} of 200 connections are in use.'
      runbook_url: docs/runbooks/DatabaseConnectionsFull.md
      steps: 'Look at:

        - In `colonnade psql --admin`: `SELECT usename, state, count(*) FROM pg_stat_activity GROUP BY 1, 2 ORDER BY 3 DESC;`

        Do:

        - End sessions that are idle in a transaction: `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state
        = ''idle in transaction'';`

        - Or give the database servers more memory. The next `colonnade apply` then raises the limit.'
  - alert: BackupStorageDown
    expr: max by (server) (colonnade_backup_storage_up{server=~"a|b"}) == 0
    for: 14m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the storage of the backups on {{ $labels.server }} does not answer
      description: While no storage answers, new commits wait on the primary, 3 GB at most. The database can be restored to
        any moment until {{ with query "max(last_over_time(colonnade_backup_archived_timestamp_seconds[1d]))" }}{{ . | first
        | value | humanizeTimestamp }}{{ end }}.
      runbook_url: docs/runbooks/BackupStorageDown.md
      steps: 'Look at:

        - Run `colonnade backup list`. It prints pgBackRest''s error.

        - Are the bucket''s keys still valid, and is the bucket full?

        Do:

        - If the keys are invalid, renew them: `colonnade secrets set NAME`, then `colonnade apply`.

        - If the bucket is full, free some space, or lower `days` in `[backups]`.'
  - alert: BackupOverdue
    expr: time() - max by (server) (colonnade_backup_newest_timestamp_seconds{server=~"a|b"}) > 50 * 3600
    for: 4m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: there is no new backup on {{ $labels.server }}
      description: The last one is {{ $value | humanizeDuration }} old; one is made each day.
      runbook_url: docs/runbooks/BackupOverdue.md
      steps: 'Look at:

        - Why did the last backup fail? On each database server that keeps backups: `journalctl -u colonnade-backup -n 20`.

        - Is the disk full? A server needs free space for another copy of the database.

        Do:

        - Remove the cause as BackupFailed says, then make a backup: `colonnade backup now`.'
  - alert: BackupFailed
    expr: max by (server) (colonnade_backup_failed{server=~"a|b"}) == 1
    for: 9m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the last backup on {{ $labels.server }} failed
      description: It had no room, could not write to the storage, or found a corrupt page on every member.
      runbook_url: docs/runbooks/BackupFailed.md
      steps: 'Look at:

        - Why did the backup fail? `colonnade logs -u colonnade-backup`

        - Are backups marked as corrupt? `colonnade backup list`

        Do:

        - If the disk is full, free some space, give the server a larger disk, or name a `bucket` in `[backups]`.

        - If the bucket refuses writes, check its quota and the permissions of its key.

        - If a page is corrupt, repair the server that `backup list` names: see DatabaseCorrupt.

        - Corrupt backups expire only after a good full backup. If they leave no space for that backup, delete them. Take
        each label from `colonnade backup list -o json`, and run this on the server that keeps the backup: `runuser -u postgres
        -- pgbackrest --config=/etc/colonnade/backups/pgbackrest.conf --stanza=colonnade expire --set=LABEL`

        - Then make a backup: `colonnade backup now`'
  - alert: ArchiveBehind
    expr: time() - max by (server) (colonnade_backup_archived_timestamp_seconds{server=~"a|b"}) > 1200
    for: 9m
    labels:
      severity: warning
      tier: database
    annotations:
      summary: the last commits are not archived on {{ $labels.server }}
      description: Nothing of the last {{ $value | humanizeDuration }} can be restored from there.
      runbook_url: docs/runbooks/ArchiveBehind.md
      steps: 'Look at:

        - Does the storage answer? `colonnade backup list`. A bucket that is full or read-only still answers.

        - What has pgBackRest logged on the primary? `colonnade logs -u patroni --grep archive-push`

        Do:

        - Repair the bucket or its keys, or bring back the database server that keeps the backups.

        - The site then catches up by itself. The primary archives the waiting WAL. If WAL was dropped, a new backup begins
        within five minutes.'
  - alert: ArchiveRefusesWal
    expr: max(colonnade_backup_other_history{server=~"a|b"} == 1 or increase(pg_stat_archiver_failed_count[5m]) > 0 and increase(pg_stat_archiver_archived_count[5m])
      == 0 unless on () max(colonnade_backup_storage_up{server=~"a|b"}) == 0)
    for: 9m
    labels:
      severity: critical
      tier: database
    annotations:
      summary: the archive refuses the primary's WAL
      description: New commits cannot be restored, and no backup succeeds. WAL fills the primary's disk meanwhile, by 23 GB
        a day or more on a site with steady writes. A server may have been reset to a snapshot.
      runbook_url: docs/runbooks/ArchiveRefusesWal.md
      steps: 'Look at:

        - Does the archive have WAL of another history? `colonnade status`

        - How long does the disk last? `colonnade doctor`

        - What has pgBackRest logged on the primary? `colonnade logs -u patroni --grep archive`

        Do:

        - After a reset, keep the present data and begin a new archive: `colonnade backup now --new-archive`. The database
        restarts. The time before the reset can still be restored, also with `--beside`.

        - If other servers have replaced this site with `restore --from-nothing`, turn these servers off instead.

        - Otherwise check the quota of the bucket and the rights of its key. The primary then catches up by itself.'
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
      steps: 'Look at:

        - Has the database grown? `colonnade backup list` shows the sizes.

        - Was the server busy during the test? Repeat the test: `colonnade backup verify`.

        Do:

        - Delete or move data that the app does not need, or use servers with faster disks.

        - If the time is acceptable, do nothing: the alert ends after two weeks.'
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
      steps: 'Look at:

        - Why did the test fail? On that server: `journalctl -u colonnade-backup-verification -n 40`.

        - Was the disk too small for a second copy of the database?

        - Does the journal say that WAL is missing? Then no backup can restore the latest commits, and you need a new backup.

        Do:

        - Make a new full backup, and check it: `colonnade backup now --full`, then `colonnade backup verify`. Without `--full`
        the new backup may build on the damaged backup.

        - If the test fails again, export the database at once: `colonnade db export FILE`.'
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
      steps: 'Look at:

        - Run `journalctl -u prometheus -n 20` on the monitor. It names the rule and the reason.

        Do:

        - If an exporter was upgraded, report a bug with that line.

        - If you added rules to `/etc/prometheus/rules`, correct them.'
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
      steps: 'Look at:

        - `colonnade status` shows the release of each server, and what a server has missed.

        Do:

        - If a server has missed a release, run `colonnade apply`. It copies the live release to that server.

        - Otherwise run `colonnade deploy` again. It continues the interrupted deploy.'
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
        At this rate a month''s error budget lasts 10 days at most.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
      steps: 'Look at:

        - Do requests still fail? Then `colonnade status` names their paths, the likely cause and the command that helps.

        - When did the errors start? Compare with deploys and failovers on the dashboard.

        - Which requests fail, and why? `colonnade logs --level error` shows the 5xx responses and the app''s tracebacks.

        Do:

        - If the errors started with a deploy: `colonnade rollback`.

        - If only one server returns errors: `colonnade drain SERVER`.

        - Otherwise run the command that `status` names, and see the manual''s page "The site is down or slow".

        - If no request fails any more, wait. The alert ends within a twelfth of its `window`.'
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
        At this rate a month''s error budget lasts 30 days at most.'
      runbook_url: docs/runbooks/ErrorBudgetBurns.md
      steps: 'Look at:

        - Do requests still fail? Then `colonnade status` names their paths, the likely cause and the command that helps.

        - When did the errors start? Compare with deploys and failovers on the dashboard.

        - Which requests fail, and why? `colonnade logs --level error` shows the 5xx responses and the app''s tracebacks.

        Do:

        - If the errors started with a deploy: `colonnade rollback`.

        - If only one server returns errors: `colonnade drain SERVER`.

        - Otherwise run the command that `status` names, and see the manual''s page "The site is down or slow".

        - If no request fails any more, wait. The alert ends within a twelfth of its `window`.'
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
      steps: 'Look at:

        - Which pages and queries are slow? Does a query wait for a lock, or a crawler take the time? `colonnade top --since
        1h`

        - Does QueriesWait, ProcessorBusy or ReplicationLag fire?

        Do:

        - If the slow responses started with a deploy: `colonnade rollback`.

        - If the site has more traffic than before, add app servers.

        - For other causes, see the manual''s page "The site is down or slow".'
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
      steps: 'Look at:

        - Which pages and queries are slow? Does a query wait for a lock, or a crawler take the time? `colonnade top --since
        1h`

        - Does QueriesWait, ProcessorBusy or ReplicationLag fire?

        Do:

        - If the slow responses started with a deploy: `colonnade rollback`.

        - If the site has more traffic than before, add app servers.

        - For other causes, see the manual''s page "The site is down or slow".'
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
      steps: 'Look at:

        - `colonnade status` shows the days that are left.

        Do:

        - Run `colonnade secrets rotate ca`. The site serves meanwhile.'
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
      steps: 'Look at:

        - `colonnade status` shows the days that are left.

        Do:

        - Run `colonnade secrets rotate ca`. The site serves meanwhile.'
  - alert: CacheFull
    expr: redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
    for: 9m
    labels:
      severity: warning
      tier: cache
    annotations:
      summary: Valkey of {{ $labels.app }} on {{ $labels.server }} is nearly full
      description: '{{ $value | humanizePercentage }} of its memory is used. Next it refuses writes, or drops keys by its
        policy.'
      runbook_url: docs/runbooks/CacheFull.md
      steps: 'Look at:

        - Run `/etc/colonnade/valkey/ask APP INFO memory` on a cache server.

        Do:

        - If the servers have free memory, raise `max_memory` in `[apps.APP.cache]`, or in `[cache]` for all apps.

        - If the app keeps no sessions, locks or tasks there, set `policy = "allkeys-lru"` in `[apps.APP.cache]`.

        - Otherwise store less: shorter sessions, or smaller values.'
