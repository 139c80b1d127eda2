"""Backs the database up with pgBackRest: every commit is archived, encrypted, in a bucket or on database servers."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import combinations

from colonnade.components.pgbackrest import partner
from colonnade.components.pgbackrest.alerts import alerts
from colonnade.components.pgbackrest.bucket import bucket_access
from colonnade.components.pgbackrest.configuration import (
    BACKUP_CONFIG,
    CONFIG,
    PORT,
    REPOSITORY,
    SPOOL,
    STATE,
    STORAGE_CA,
    archive_configuration,
    backup_configuration,
)
from colonnade.components.pgbackrest.diagnostics import diagnostics
from colonnade.components.pgbackrest.keeper import FULL_DUE, keeper_programs
from colonnade.components.pgbackrest.options import PUSH_WAL, STANZA, BackupOptions, backup_servers, repositories
from colonnade.components.pgbackrest.probes import VERIFICATION, WATCH, probes
from colonnade.components.shared.daemon_faults import Daemon, daemon_faults
from colonnade.components.shared.postgres.disk import reserve
from colonnade.components.shared.postgres.extensions import PRELOAD, extensions, extensions_of, with_preloading
from colonnade.components.shared.postgres.memory import memory_parameters
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.paths import AS_POSTGRES, SOCKETS
from colonnade.components.shared.programs import json_settings, python_program, shell_programs
from colonnade.components.shared.rendering import render
from colonnade.model.authority import Authority
from colonnade.model.component import Component
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout, Listener, Offer, OutboundPort
from colonnade.model.postgres import SERVER_PACKAGE
from colonnade.model.resources import Directory, File, Package, Resource, Task, Unit
from colonnade.model.site import Role, Server, Site, apps_with_uploads
from colonnade.onhost.lib.transient_units import unit_prefix
from colonnade.onhost.lib.wal import segment_at
from colonnade.onhost.programs.pgbackrest.fetch_wal import FAILED
from colonnade.onhost.programs.pgbackrest.push_wal import joined_path
from colonnade.onhost.programs.pgbackrest.settings import FILE, Settings
from colonnade.onhost.programs.pgbackrest.storage import BUCKET

ROOT = "/etc/colonnade/backups"
SERVER = "/etc/systemd/system/colonnade-backup-server.service"
BACKUP, TIMER = (f"/etc/systemd/system/colonnade-backup.{kind}" for kind in ("service", "timer"))
HBA, KEEP = f"{ROOT}/pg_hba.conf", f"{ROOT}/keep"
DAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
COPY_SOCKETS = "/run/colonnade-beside"
"""The socket folder of the copy that `restore --beside` makes."""
REHEARSAL_SOCKETS, REHEARSAL_PORT = "/run/colonnade-rehearsal", 5433
"""The socket folder and the port of the copy on which a migration is rehearsed."""
PROGRAMS = ("archive", "beside", "choose-backup", "keep", "new-archive", "rehearsal", "restore", "verify")
INFO = f"{AS_POSTGRES} pgbackrest --config={BACKUP_CONFIG} --stanza={STANZA} --output=json info"


def listen(site: Site, server: Server) -> Iterable[Offer]:
    """Yields pgBackRest's listeners, and the outbound port of a bucket that does not use 443."""
    if backup_servers(site):
        clients = (Authority.DATABASE,)
        yield Listener("pgbackrest", "server", server.name, PORT, allow=(Role.DB,), clients=clients)
        yield Listener("pgbackrest", "rehearsal", server.name, REHEARSAL_PORT, allow=(Role.APP,))
    options = site.option(BackupOptions)
    if options.days and options.bucket and options.port != 443:
        yield OutboundPort("pgbackrest", server.name, options.port)


def resources(layout: Layout, server: Server) -> Iterable[Resource]:
    keepers = backup_servers(layout.site)
    if not keepers:
        return
    yield Package("pgbackrest")
    for path in (REPOSITORY, SPOOL):
        yield Directory(path, owner="postgres", group="postgres", mode=0o750)
    yield File(CONFIG, archive_configuration(layout, server), group="postgres", mode=0o640, secret=True)
    yield Directory(ROOT)
    yield Directory(STATE, owner="postgres", group="postgres")
    options = layout.site.option(BackupOptions)
    if options.ca:
        yield File(STORAGE_CA, options.ca)
    if options.bucket:
        yield Package("openssl")
        access = json_settings(bucket_access(layout.site, layout.vault))
        yield File(BUCKET, access, group="postgres", mode=0o640, secret=True)
    singles = list(_partial_configurations(layout, server, 1))
    yield from singles
    yield from _partial_configurations(layout, server, 2)
    # The settings of the next two programs, which start for each WAL segment: JSON would take too long.
    yield from shell_programs(
        "pgbackrest",
        ROOT,
        STANZA=STANZA,
        SINGLE_REPOSITORIES=" ".join(file.path for file in singles),
        CHOICE=f"{SPOOL}/repositories",
        # Segments: a quarter of what may wait.
        BACKLOG=segment_at(reserve(layout) // 4),
        **(partner.SETTINGS if layout.site.partner else {}),
    )
    yield from python_program(PUSH_WAL, "pgbackrest.push_wal")
    yield from python_program(f"{ROOT}/fetch-wal", "pgbackrest.fetch_wal", crash_status=FAILED)
    yield File(f"{ROOT}/{FILE}", json_settings(_settings(layout, server)))
    for name in PROGRAMS:
        yield from python_program(f"{ROOT}/{name}", f"pgbackrest.{name.replace('-', '_')}")
    yield from partner.partner_files(layout, server, f"{ROOT}/{FILE}")
    yield File(HBA, "local all postgres peer\n")
    yield File(SERVER, render("pgbackrest", SERVER))
    certificates = [layout.certificate(name, server) for name in ("postgres", "patroni")]
    paths = [path for certificate in certificates for path in certificate.paths]
    yield Unit("colonnade-backup-server.service", restart_on=(SERVER,), reload_on=(CONFIG, *paths), effect="none")
    yield from _timer("verification", day=DAYS[layout.with_role(Role.DB).index(server) % len(DAYS)])
    if server in keepers:
        yield File(BACKUP_CONFIG, backup_configuration(layout, server), group="postgres", mode=0o640, secret=True)
        yield File(BACKUP, render("pgbackrest", BACKUP, root=ROOT, state=STATE, metrics=WATCH))
        yield File(TIMER, render("pgbackrest", TIMER, hour=1 + keepers.index(server)))
        yield Unit("colonnade-backup.timer", reload_on=(TIMER,))
        yield from keeper_programs(layout, server, ROOT)
        yield from _timer("watch")
        # A storage that does not answer stops no apply: `status` says that there is no backup. A long one goes on.
        first = f"timeout 300 {unit_prefix('colonnade-first-backup', '--wait')} {ROOT}/backup first"
        yield Task(
            "first backup",
            f"{first}; systemctl start colonnade-backup-watch || true",
            on=(BACKUP_CONFIG,),
            within=600,
            needs_primary=True,
            # The backup waits for WAL, which the primary sends here only with its new configuration.
            last=True,
        )


def _settings(layout: Layout, server: Server) -> Settings:
    site = layout.site
    return {
        "stanza": STANZA,
        "config": CONFIG,
        "backup_config": BACKUP_CONFIG,
        "partner_config": partner.PARTNER_CONFIG if site.partner else None,
        "data": layout.postgres.data,
        "bin": layout.postgres.bin,
        "packages": sorted({SERVER_PACKAGE, *(extensions()[name].package for name in extensions_of(*site.apps))}),
        "sockets": SOCKETS,
        "spool": SPOOL,
        "hba": HBA,
        # Not the backup's own: this server may lack the library of an extension that was removed since.
        "preload": str(with_preloading(site, site.option(PatroniOptions).settings)[PRELOAD]),
        # Nor its size: the backup may be that of a larger server.
        "shared_buffers": f"{memory_parameters(layout, server)['shared_buffers'].value}MB",
        "members": len(layout.with_role(Role.DB)),
        "has_uploads": bool(apps_with_uploads(site)),
        "rehearsal_port": REHEARSAL_PORT,
        "patience": 600,
        "metrics": VERIFICATION,
        "full_due": FULL_DUE,
    }


def _partial_configurations(layout: Layout, server: Server, count: int) -> Iterable[File]:
    """Yields the configurations that the archive_command uses while only `count` of the repositories answer."""
    keepers = repositories(layout.site, server)
    if count >= len(keepers):
        return
    for answering in combinations(keepers, count):
        path = joined_path([f"{ROOT}/repo{keepers.index(keeper) + 1}.conf" for keeper in answering])
        text = archive_configuration(layout, server, only=answering)
        yield File(path, text, group="postgres", mode=0o640, secret=True)


def _timer(name: str, **settings: str) -> Iterable[Resource]:
    """Yields the service file, the timer file and the timer unit of one backup task."""
    service, timer = (f"/etc/systemd/system/colonnade-backup-{name}.{kind}" for kind in ("service", "timer"))
    yield File(service, render("pgbackrest", service, root=ROOT, state=STATE, metrics=WATCH))
    yield File(timer, render("pgbackrest", timer, **settings))
    yield Unit(f"colonnade-backup-{name}.timer", reload_on=(timer,))


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    if backup_servers(layout.site):
        yield from daemon_faults(Daemon("pgbackrest", "colonnade-backup-server.service", server.name))


COMPONENT = Component(
    name="pgbackrest",
    section="backups",
    options=BackupOptions,
    roles=frozenset({Role.DB}),
    after=("patroni",),
    listen=listen,
    resources=resources,
    probes=probes,
    diagnostics=diagnostics,
    alerts=alerts,
    faults=faults,
    manual_upgrades=("pgbackrest",),
    rests_on_standby=True,
)
