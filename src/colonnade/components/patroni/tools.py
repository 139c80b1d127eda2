"""Installs Patroni's launcher, the programs that Patroni or an operation starts for one task, and their settings."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from colonnade.components.patroni import configuration as conf
from colonnade.components.patroni import drains
from colonnade.components.patroni.guards import COPY_ANEW, cluster_settings
from colonnade.components.patroni.probes import PROGRESS, VOLUME
from colonnade.components.pgbackrest.api import PUSH_WAL
from colonnade.components.shared.kernel_limits import query_oom_score
from colonnade.components.shared.postgres.paths import SOCKETS
from colonnade.components.shared.programs import json_settings, python_program, shell_programs, single_file
from colonnade.model.layout import Layout
from colonnade.model.resources import Directory, File, Resource
from colonnade.model.site import Role, Server, apps_with_uploads, host_port
from colonnade.onhost.programs.patroni import (
    apply_dynamic,
    before_promotion,
    forget,
    on_role_change,
    progress,
    reload_tags,
    replay,
    rewind,
    stamps,
    volume,
)

ROOT = "/etc/colonnade/patroni"
APPLY_DYNAMIC = f"{ROOT}/apply-dynamic"
FORGET = f"{ROOT}/forget"
# The process and its lines in the journal get the name of this file.
LAUNCHER = f"{ROOT}/patroni"
REPLAY = f"{ROOT}/replay"
RESET = f"{ROOT}/reset"
STAMPS = f"{ROOT}/stamps"
# Modules that are not named as their launcher. The leases on running sites call this path.
MODULES = {drains.WATCH: "reload_tags"}


def cluster_files(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields all these programs for a single server too, because it may get replicas."""
    yield Directory(ROOT)
    yield File(LAUNCHER, single_file("patroni.launcher"), mode=0o755)
    yield File(conf.DYNAMIC, conf.dynamic_json(layout))
    for path, settings in _settings_by_program(layout, server).items():
        module = MODULES.get(path) or path.rpartition("/")[2].replace("-", "_")
        yield File(f"{path}.json", json_settings(settings))
        yield from python_program(path, f"patroni.{module}")
    scripts = ["before-stop", "copy-primary", "postgres"]
    variables = {"DATA": layout.postgres.data, "BIN": layout.postgres.bin, "SOCKETS": SOCKETS}
    variables["QUERY_OOM_SCORE"] = str(query_oom_score(layout, server))
    # Only where it is needed: a switchover takes longer.
    if apps_with_uploads(layout.site):
        scripts.append("end-transactions")
        variables["ENDPOINTS"] = " ".join(_readiness_urls(layout))
    yield from shell_programs("patroni", ROOT, *scripts, **variables)
    yield from drains.files()


def _settings_by_program(layout: Layout, server: Server) -> dict[str, Mapping[str, object]]:
    cluster = cluster_settings(layout, server)
    for_apply: apply_dynamic.Settings = {**cluster, "commit_alone": conf.COMMIT_ALONE.split()}
    members = {member.name: conf.rest_url(member) for member in layout.with_role(Role.DB)}
    for_promotion: before_promotion.Settings = {**cluster, "members": members}
    # Without backups no segment waits for the archive, and the program is not installed.
    for_role_change: on_role_change.Settings = {**cluster, "push_wal": PUSH_WAL if conf.archiving(layout) else ""}
    for_forget: forget.Settings = {**cluster, "slots_ttl": conf.SLOTS_TTL}
    for_stamps: stamps.Settings = {**cluster, "has_replicas": len(members) > 1}
    return {
        **dict.fromkeys((COPY_ANEW, RESET), cluster),
        conf.ON_ROLE_CHANGE: for_role_change,
        conf.BEFORE_PROMOTION: for_promotion,
        APPLY_DYNAMIC: for_apply,
        FORGET: for_forget,
        STAMPS: for_stamps,
        drains.WATCH: reload_tags.Settings(url=cluster["url"], ca=cluster["paths"]["ca"], drained=drains.LINK),
        REPLAY: replay.Settings(
            data=layout.postgres.data, postgres=f"{layout.postgres.bin}/postgres", has_replicas=len(members) > 1
        ),
        conf.REWIND: rewind.Settings(pg_rewind=f"{layout.postgres.bin}/pg_rewind", copy_anew=COPY_ANEW),
        PROGRESS: progress.Settings(site=layout.site.name, data=layout.postgres.data),
        VOLUME: volume.Settings(data=layout.postgres.data),
    }


def _readiness_urls(layout: Layout) -> Iterable[str]:
    for listener in layout.listeners_of("endpoints", "readiness"):
        yield f"http://{host_port(layout.address(listener), listener.port)}/switchover"
