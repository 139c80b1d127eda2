"""What would fail at a takeover. `doctor` asks these questions only while the site stands by."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from functools import partial

from colonnade.components.pgbackrest.api import KEEP, BackupOptions
from colonnade.components.shared.postgres.disk import checkpoint_distance, reserve
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import PSQL
from colonnade.components.standby.paths import ROOT
from colonnade.components.standby.probes import READ_GAUGES, read_gauges
from colonnade.components.standby.providers import common_provider
from colonnade.model.diagnostic import Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.partner import STANDBY, Partner
from colonnade.model.probe import Output, Status
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role, Server, Site, host_under
from colonnade.onhost.standby_paths import FOLLOWER_SOCKETS

LOOK_UP = f"{ROOT}/look-up"
# Seconds. Several DNS providers allow no shorter TTL.
LONGEST_TTL = 300
GB = 1e9


def read_follower(partner: Partner, answer: Answer) -> Iterable[Problem]:
    status, text, _ = read_gauges(partner.name, Output(0, answer.text))
    if status is not Status.OK:
        yield Problem(text, "colonnade status", days=0)


def read_extensions(answer: Answer) -> Iterable[Problem]:
    for database, name in map(str.split, answer.text.splitlines()):
        hint = f"add it to extensions in [apps.{database}.database], then colonnade apply"
        yield Problem(f"the database {database} uses the extension {name}, which is not installed here", hint, days=0)


def read_disk(needed: int, answer: Answer) -> Iterable[Problem]:
    """From the bytes of the database and the free bytes. A serving primary needs `needed` more for its WAL."""
    size, free = map(int, answer.text.split())
    sizes = f"{free / GB:.1f} GB are free beside a database of {size / GB:.1f} GB"
    if free < (wanted := needed + size // 10):
        yield Problem(f"{sizes}, and a takeover needs {wanted / GB:.1f} GB", "make the disk larger", days=0)
    elif free < size * 5 // 4:
        yield Problem(f"{sizes}: too little for a rehearsal", "make the disk larger")


def read_ttls(answer: Answer) -> Iterable[Problem]:
    for name, seconds in map(str.split, answer.text.splitlines()):
        if int(seconds) > LONGEST_TTL:
            text = f"the DNS record of {name} has a TTL of {seconds} s: after a loss, visitors would wait that long"
            yield Problem(text, "set its TTL to 60 s at your DNS provider", days=0)


def read_provider(storage: str, partner: Partner, answer: Answer) -> Iterable[Problem]:
    if provider := common_provider(storage, answer.text.split(), partner.mover):
        text = f"the bucket is at {provider}, as {partner.name} is: both can be lost together"
        yield Problem(text, "move [backups] to a bucket at another provider", days=0)


def read_releases(site: Site, partner: Partner, answer: Answer) -> Iterable[Problem]:
    for app in (app for app in site.apps if f"{app.name}.json" not in answer.text.split()):
        hint = f"run deploy {partner.option}"
        yield Problem(f"the bucket has no release of {app.spec_name}", hint, days=0)


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    site = layout.site
    if not (partner := site.partner) or not server.has(Role.DB):
        return
    psql, data = f"{AS_POSTGRES} {PSQL} -h {FOLLOWER_SOCKETS}", layout.postgres.data
    extensions = shell_script("components/standby", "missing-extensions", PSQL=psql)
    disk = f"du -sB1 {data} | cut -f 1 && df --output=avail -B1 {data} | tail -n 1"
    yield Diagnostic(STANDBY, "the follower", partial(read_follower, partner), READ_GAUGES)
    yield Diagnostic(STANDBY, "extensions", read_extensions, extensions)
    yield Diagnostic(STANDBY, "the disk", partial(read_disk, reserve(layout) + checkpoint_distance(layout)), disk)
    if server == site.with_role(Role.DB)[0]:
        provider = partial(read_provider, site.option(BackupOptions).host, partner)
        yield Diagnostic(STANDBY, "releases", partial(read_releases, site, partner), f"{KEEP} partner ls")
        yield Diagnostic(STANDBY, "TTLs", read_ttls, shlex.join([LOOK_UP, "ttl", *map(host_under, site.names)]))
        yield Diagnostic(STANDBY, "providers", provider, shlex.join([LOOK_UP, "reverse", *partner.addresses]))
