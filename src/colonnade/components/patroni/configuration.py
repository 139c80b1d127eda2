"""Patroni's two configurations: the one in etcd (the cluster's) and the one on the server."""

from __future__ import annotations

import json
from typing import Any

from colonnade.components.patroni.tuning import cluster_parameters, server_parameters
from colonnade.components.pgbackrest.api import PUSH_WAL, backup_servers
from colonnade.components.pgbouncer.api import ENDPOINTS_USER
from colonnade.components.shared import timeouts
from colonnade.components.shared.managed import MANAGED
from colonnade.components.shared.postgres.clients import GUARD, Client, client_name, has_own_database
from colonnade.components.shared.postgres.direct import apps_on_socket, apps_on_tls, client_names
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.paths import IMPORT_DATABASE, SOCKETS
from colonnade.components.shared.postgres.readers import TUNNEL_ROLE, reading_roles
from colonnade.components.shared.postgres.settings import needs_restart
from colonnade.components.shared.postgres.zones import confirming_replicas
from colonnade.components.shared.rendering import as_yaml
from colonnade.model.authority import Authority, trusted_path
from colonnade.model.layout import Certificate, Layout
from colonnade.model.site import Role, Server, host_port
from colonnade.onhost.lib.patroni import WITHOUT_REPLICA
from colonnade.onhost.lib.role_names import records_of, reserve_of

CONFIG = "/etc/patroni/config.yml"
DYNAMIC = "/etc/colonnade/patroni/dynamic.json"
# Patroni's REST API asks them for a certificate before it changes anything.
CLIENTS = (Authority.DATABASE,)
# PostgreSQL has no passwords: replicas and PgBouncers log in by certificate.
POSTGRES_CLIENTS = (Authority.DATABASE, Authority.POOLING)
REST_PORT = 8008
POSTGRES_PORT = 5432
ETCD_PORT = 2379
# A replica that was away for less finds all the WAL it lacks, up to max_slot_wal_keep_size. Meanwhile the primary keeps
# old versions of rows for it, too.
SLOTS_TTL = "2h"
BEFORE_STOP = "/etc/colonnade/patroni/before-stop"
BEFORE_PROMOTION = "/etc/colonnade/patroni/before-promotion"
COPY_PRIMARY = "/etc/colonnade/patroni/copy-primary"
START_POSTGRES = "/etc/colonnade/patroni/postgres"
REWIND = "/etc/colonnade/patroni/rewind"
ON_ROLE_CHANGE = "/etc/colonnade/patroni/on-role-change"
SYNCHRONOUS_MODE = {"none": False, "sync": True, "quorum": "quorum"}
# Bytes that a replica may lack and still be promoted, where commits do not wait for replicas.
ASYNCHRONOUS_LAG = 16 << 20
# Otherwise Patroni knows which replicas have all acknowledged commits. What they lack of a bulk write is not committed.
ANY_LAG = 1 << 62
# Options of `patronictl edit-config` with which a primary commits alone, until `heal` sees a replica again. To turn
# only strict mode off is not enough: Patroni 4.0 then leaves synchronous_standby_names as it is.
COMMIT_ALONE = f"-s synchronous_mode=false -s maximum_lag_on_failover={ASYNCHRONOUS_LAG} -s {WITHOUT_REPLICA}=true"
# initdb would take the first server's time zone. A cluster that exists keeps its zone.
IN_UTC = ({"set": "timezone=Etc/UTC"}, {"set": "log_timezone=Etc/UTC"})


def dynamic(layout: Layout) -> dict[str, Any]:
    """Returns the cluster's configuration, which is kept in etcd. docs/design/postgresql.md has the reasons."""
    options = layout.site.option(PatroniOptions)
    replicas = len(layout.with_role(Role.DB)) - 1
    return {
        "ttl": 20,
        "loop_wait": 1,
        "retry_timeout": 5,
        "primary_start_timeout": 0,
        "primary_stop_timeout": 20,
        "maximum_lag_on_failover": ASYNCHRONOUS_LAG if options.durability == "none" else ANY_LAG,
        "synchronous_mode": SYNCHRONOUS_MODE[options.durability] if replicas else False,
        "synchronous_mode_strict": is_strict(layout),
        "synchronous_node_count": confirming_replicas(layout.site),
        "failsafe_mode": True,
        "check_timeline": True,
        "member_slots_ttl": SLOTS_TTL,
        "postgresql": {"use_pg_rewind": True, "use_slots": True, "parameters": cluster_parameters(layout)},
    }


def is_strict(layout: Layout) -> bool:
    """Returns whether commits wait while no replica is left. With one replica, its loss would be an outage."""
    return layout.site.option(PatroniOptions).durability != "none" and len(layout.with_role(Role.DB)) >= 3


def restart_settings(layout: Layout, server: Server) -> str:
    """Returns a file with the parameters that PostgreSQL reads only when it starts."""
    parameters = cluster_parameters(layout) | server_parameters(layout, server) | archiving(layout)
    lines = (f"{name} = {value}\n" for name, value in sorted(parameters.items()) if needs_restart(name))
    return f"# {MANAGED}\n# No daemon reads this file. A change in it restarts PostgreSQL.\n{''.join(lines)}"


def dynamic_json(layout: Layout) -> str:
    return json.dumps(dynamic(layout), indent=2, sort_keys=True) + "\n"


def local(layout: Layout, server: Server) -> str:
    """Returns the text of a server's `/etc/patroni/config.yml`."""
    serving, client = layout.certificate("postgres", server), layout.certificate("patroni", server)
    tree = {
        "scope": layout.site.name,
        "name": server.name,
        "restapi": _rest(layout, server, serving),
        "ctl": {
            "certfile": client.certificate_path,
            "keyfile": client.key_path,
            "cacert": serving.ca_path,
        },
        "etcd3": _etcd(layout, client),
        "bootstrap": {
            "dcs": dynamic(layout),
            "initdb": [{"encoding": "UTF8"}, {"locale": "C.UTF-8"}, "data-checksums", *IN_UTC],
        },
        "postgresql": _postgresql(layout, server),
        "log": {"level": "INFO"},
        # Without `clonefrom` a replica copies the primary: another replica may lack WAL too.
        "tags": {},
    }
    return as_yaml(tree)


def _rest(layout: Layout, server: Server, certificate: Certificate) -> dict[str, Any]:
    """Returns the settings of Patroni's REST API."""
    return {
        "listen": host_port(server.address, REST_PORT),
        "connect_address": host_port(server.address, REST_PORT),
        "certfile": certificate.certificate_path,
        "keyfile": certificate.key_path,
        # Each proxy checks twice a second. With the default of 5, a busy Patroni would drop their connections.
        "request_queue_size": 128,
        # Balancers and monitors only read. Changes take a database server's certificate, and the password.
        "verify_client": "optional",
        # The key has no password. But only a changed setting makes Patroni read its CAs anew, and this one names them.
        "keyfile_password": layout.vault.authorities,
        "authentication": {"username": "patroni", "password": layout.vault.password("patroni/rest")},
        "cafile": trusted_path(*CLIENTS),
    }


def _etcd(layout: Layout, certificate: Certificate) -> dict[str, Any]:
    """Returns the settings with which Patroni connects to etcd."""
    return {
        "hosts": [host_port(member.address, ETCD_PORT) for member in layout.with_role(Role.ETCD)],
        "protocol": "https",
        "cacert": certificate.ca_path,
        "cert": certificate.certificate_path,
        "key": certificate.key_path,
    }


def _postgresql(layout: Layout, server: Server) -> dict[str, Any]:
    """Returns the `postgresql` section of Patroni's configuration."""
    certificate = layout.certificate("postgres", server)
    return {
        "listen": f"{server.address},127.0.0.1:{POSTGRES_PORT}",
        "connect_address": host_port(server.address, POSTGRES_PORT),
        "use_unix_socket": True,
        "use_unix_socket_repl": True,
        "data_dir": layout.postgres.data,
        "bin_dir": layout.postgres.bin,
        "bin_name": {"postgres": START_POSTGRES, "pg_basebackup": COPY_PRIMARY, "pg_rewind": REWIND},
        "before_stop": BEFORE_STOP,
        **({"pre_promote": BEFORE_PROMOTION} if len(layout.with_role(Role.DB)) > 1 else {}),
        # A reload is how Patroni gives a replica another primary.
        "callbacks": dict.fromkeys(("on_start", "on_role_change", "on_reload"), ON_ROLE_CHANGE),
        # A former primary returns to where the new one began, and needs its WAL since the checkpoint before that. If it
        # has less, it copies the new primary's data. `rewind` first makes sure that the primary has no bad page.
        "remove_data_directory_on_rewind_failure": True,
        "pgpass": "/var/lib/postgresql/.pgpass_patroni",
        "authentication": {
            "superuser": {"username": "postgres"},
            "replication": _login(layout, server, "replicator"),
            "rewind": _login(layout, server, "rewind"),
        },
        # A new replica would otherwise wait for the primary's next checkpoint, up to a quarter of an hour.
        "basebackup": [{"checkpoint": "fast"}, "progress"],
        "parameters": _parameters(certificate) | archiving(layout) | server_parameters(layout, server),
        "pg_hba": pg_hba(layout),
        "pg_ident": pg_ident(layout),
    }


def _login(layout: Layout, server: Server, user: str) -> dict[str, str]:
    """Returns the login of a user by certificate. A primary of an earlier release asks for a password too."""
    client, vault = layout.certificate("patroni", server), layout.vault
    return {
        "username": user,
        **({"password": vault.password(f"postgres/{user}")} if vault.shared_ca else {}),
        "sslmode": "verify-ca",
        "sslrootcert": layout.certificate("postgres", server).ca_path,
        "sslcert": client.certificate_path,
        "sslkey": client.key_path,
    }


def _parameters(certificate: Certificate) -> dict[str, Any]:
    return {
        "unix_socket_directories": SOCKETS,
        "ssl": "on",
        "ssl_cert_file": certificate.certificate_path,
        "ssl_key_file": certificate.key_path,
        "ssl_ca_file": trusted_path(*POSTGRES_CLIENTS),
        "ssl_min_protocol_version": "TLSv1.3",
        "password_encryption": "scram-sha-256",
        "synchronous_commit": "on",
        # A dead peer is noticed in seconds, not in the kernel's two hours.
        "wal_sender_timeout": f"{timeouts.REPLICATION_SILENCE}s",
        "wal_receiver_timeout": f"{timeouts.REPLICATION_SILENCE}s",
        "wal_receiver_status_interval": "1s",
        # At a promotion the stream ends, and begins anew on the next timeline after this pause, 5 s unless set: until
        # then no standby acknowledges a commit.
        "wal_retrieve_retry_interval": "100ms",
        "tcp_keepalives_idle": timeouts.KEEPALIVE_IDLE,
        "tcp_keepalives_interval": timeouts.KEEPALIVE_INTERVAL,
        "tcp_keepalives_count": timeouts.KEEPALIVE_PROBES,
        "hot_standby_feedback": "on",
        "log_checkpoints": "off",
        "log_line_prefix": "[%p] %q%u@%d ",
        "log_destination": "stderr",
        "logging_collector": "off",
        "cluster_name": "colonnade",
    }


def archiving(layout: Layout) -> dict[str, Any]:
    """Returns the parameters that put each commit into the archive within a minute."""
    if not backup_servers(layout.site):
        return {}
    # The program comes later in an apply. Until then the WAL waits.
    push = f"test -x {PUSH_WAL} && {PUSH_WAL} %p"
    return {"archive_mode": "on", "archive_command": push, "archive_timeout": "60s"}


def pg_hba(layout: Layout) -> list[str]:
    """Returns the lines of pg_hba.conf: members log in by certificate, and app servers as each app to its database."""
    # A replica asks its own server for its timeline over a replication connection.
    lines = [
        "local all postgres peer",
        "local postgres prometheus peer",
        f"local {IMPORT_DATABASE} all peer map=import",
    ]
    if apps := _proxied_on_socket(layout):
        lines += [f"local {app} {','.join(_roles_of(app))},{TUNNEL_ROLE} peer map=proxy" for app in apps]
        # The question for a password tells wait.lua that the lines above are in effect.
        lines.append("local postgres endpoint-check scram-sha-256")
    lines += ["local replication replicator peer map=own", "local all all reject"]
    for peer in layout.with_role(Role.DB):
        lines.append(f"hostssl replication replicator {_host(peer)} cert map=peers")
        lines.append(f"hostssl postgres rewind {_host(peer)} cert map=peers")
    for name in layout.site.databases:
        lines += [f"hostssl {name} {name} {_host(server)} cert map=apps" for server in layout.with_role(Role.APP)]
    for server in layout.with_role(Role.APP):
        for app in layout.site.apps:
            for role in (reserve_of(app.name), records_of(app.name)):
                lines.append(f"hostssl {app.name} {role} {_host(server)} cert map=apps")
        for database, role in reading_roles(layout.site):
            lines.append(f"hostssl {database} {role} {_host(server)} cert map=apps")
        lines.append(f"hostssl postgres {GUARD} {_host(server)} cert map=apps")
        # No such role exists. wait.lua hangs up when it is asked for a password, which PostgreSQL does not log.
        lines.append(f"hostnossl postgres endpoint-check {_host(server)} scram-sha-256")
    # On a server with every role the endpoint reaches its own PostgreSQL by the server's address, listed above.
    return lines


def pg_ident(layout: Layout) -> list[str]:
    """Returns the lines of pg_ident.conf, which map system users and certificates to roles."""
    peers = [f"peers {peer.name} {user}" for peer in layout.with_role(Role.DB) for user in ("replicator", "rewind")]
    apps = [role for app in layout.site.apps for role in (app.name, reserve_of(app.name))]
    reading = dict.fromkeys(role for _, role in reading_roles(layout.site))
    pooled = (*layout.site.databases, *(records_of(app.name) for app in layout.site.apps))
    roles = {Client.POOLS: pooled, Client.SESSIONS: (*apps, *reading), Client.MIGRATIONS: (*apps, GUARD)}
    clients = [
        f"apps {client_name(client, server)} {role}"
        for server in layout.with_role(Role.APP)
        for client in Client
        for role in roles[client]
    ]
    importers = [f"import postgres {app.name}" for app in layout.site.apps]
    proxy = [f"proxy {ENDPOINTS_USER} {role}" for app in _proxied_on_socket(layout) for role in _roles_of(app)]
    if proxy:
        proxy.append(f"proxy {ENDPOINTS_USER} {TUNNEL_ROLE}")
    proxy += [f"proxy app-{app.name} {app.name}" for app in apps_on_socket(layout.site)]
    clients += [f"apps {name} {app.name}" for app in apps_on_tls(layout.site) for name in client_names(layout, app)]
    return ["own postgres replicator", *importers, *proxy, *peers, *clients]


def _proxied_on_socket(layout: Layout) -> list[str]:
    """Return the apps as which the local proxy may log in on the Unix socket. Its certificates allow it the same."""
    site = layout.site
    is_local = any(has_own_database(site, server) for server in layout.with_role(Role.DB))
    return [app.name for app in site.apps] if is_local else []


def _roles_of(app: str) -> tuple[str, ...]:
    return app, reserve_of(app), records_of(app)


def _host(server: Server) -> str:
    return f"{server.address}/{128 if ':' in server.address else 32}"


def rest_url(server: Server) -> str:
    return f"https://{host_port(server.address, REST_PORT)}"


def rest_check(layout: Layout, server: Server, path: str) -> str:
    """Returns a command that succeeds if Patroni answers with the status 200. To read an answer, use `ask_patroni`."""
    return f"curl -sf -m 2 --cacert {layout.certificate('postgres', server).ca_path} {rest_url(server)}{path}"
