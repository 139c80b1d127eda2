"""What would fail at a takeover: one list for `doctor`, the rehearsal and `take-over`, on a site that stands by."""

from __future__ import annotations

import shlex
from collections.abc import Iterable
from functools import partial
from urllib.parse import urlsplit

from colonnade.components.pgbackrest.api import KEEP, BackupOptions
from colonnade.components.shared.postgres.disk import checkpoint_distance, reserve
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.components.shared.postgres.psql import PSQL
from colonnade.components.shared.standby_readings import describe_follower
from colonnade.components.standby.paths import ROOT
from colonnade.components.standby.probes import READ_GAUGES, parse_gauges
from colonnade.components.standby.providers import common_provider
from colonnade.components.standby.record import applied_digest
from colonnade.model.diagnostic import Answer, Diagnostic, Problem
from colonnade.model.layout import Layout
from colonnade.model.partner import STANDBY, Partner
from colonnade.model.probe import Status
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role, Server, Site, host_under
from colonnade.onhost.lib.copy_size import room_for_copy
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.standby_paths import FOLLOWER_SOCKETS
from colonnade.onhost.steps.follower import HEARTBEAT

FOLLOWER_CHECK, TTL_CHECK, PROVIDER_CHECK = "the follower", "TTLs", "providers"
FOR_A_LOSS = (TTL_CHECK, PROVIDER_CHECK)
"""What these find makes the loss of the partner worse. A rehearsal and a planned takeover work all the same."""
LOOK_UP = f"{ROOT}/look-up"
# Seconds. Several DNS providers allow no shorter TTL.
LONGEST_TTL = 300


def read_follower(partner: Partner, answer: Answer) -> Iterable[Problem]:
    """Yields a problem if the standby does not follow its partner properly."""
    gauges, now = parse_gauges(answer.text)
    # `read_specs` and `read_partner` judge these two.
    status, text, _ = describe_follower(partner.name, gauges | {"outdated": 0, "partner_up": 1}, now)
    if status is not Status.OK:
        yield Problem(text, "colonnade status", days=0)


def read_partner(partner: Partner, answer: Answer) -> Iterable[Problem]:
    if not parse_gauges(answer.text)[0].get("partner_up"):
        yield Problem(f"{partner.name} does not answer", "colonnade status", days=0)


def read_specs(partner: Partner, of_checkout: str, answer: Answer) -> Iterable[Problem]:
    """Reports a spec that differs from the partner's.

    The answer has the digest in the partner's last heartbeat, and the digest that this server has applied.
    """
    of_partner, applied = answer.text.split()
    differs = f"{partner.name} has another spec or other secrets than"
    if of_checkout != of_partner:
        hint = f"git pull; if this checkout is the newer one, run apply {partner.option}, and wait a minute"
        yield Problem(f"{differs} this checkout, which a takeover would apply", hint, days=0)
    elif applied != of_partner:
        yield Problem(f"{differs} this site", "colonnade apply", days=0)


def read_extensions(answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each extension in the answer, which a database uses and this server lacks."""
    for database, name in map(str.split, answer.text.splitlines()):
        hint = f"add it to extensions in [apps.{database}.database], then colonnade apply"
        yield Problem(f"the database {database} uses the extension {name}, which is not installed here", hint, days=0)


def read_disk(needed: int, answer: Answer) -> Iterable[Problem]:
    """Reports a disk that is too small for a takeover or a rehearsal.

    The answer has the database's size and the free bytes. A serving primary needs `needed` more bytes for its WAL.
    """
    size, free = map(int, answer.text.split())
    sizes = f"{format_size(free)} are free beside a database of {format_size(size)}"
    if free < (wanted := needed + size // 10):
        yield Problem(f"{sizes}, and a takeover needs {format_size(wanted)}", "make the disk larger", days=0)
    elif free < room_for_copy(size):
        yield Problem(f"{sizes}: too little for a rehearsal", "make the disk larger")


def read_ttls(answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each DNS record whose TTL is above `LONGEST_TTL`."""
    for name, seconds in map(str.split, answer.text.splitlines()):
        if int(seconds) > LONGEST_TTL:
            text = f"the DNS record of {name} has a TTL of {seconds} s: after a loss, visitors would wait that long"
            yield Problem(text, "set its TTL to 60 s at your DNS provider", days=0)


def read_provider(site: Site, partner: Partner, answer: Answer) -> Iterable[Problem]:
    """Reports buckets that are at the partner's provider, judging by the reverse DNS of the partner's addresses."""
    buckets = [("the bucket", "[backups]", site.option(BackupOptions).host)]
    for app in site.apps:
        if app.uploads and app.uploads.bucket:
            what, host = f"the bucket with the uploads of {app.spec_name}", urlsplit(app.uploads.bucket.url).hostname
            buckets.append((what, f"[apps.{app.spec_name}.uploads]", host or ""))
    for what, table, host in buckets:
        if provider := common_provider(host, answer.text.split(), partner.mover):
            text = f"{what} is at {provider}, as {partner.name} is: both can be lost together"
            yield Problem(text, f"move {table} to a bucket at another provider", days=0)


def read_releases(site: Site, partner: Partner, answer: Answer) -> Iterable[Problem]:
    """Yields a problem for each app that has no release in the bucket."""
    for app in (app for app in site.apps if f"{app.name}.json" not in answer.text.split()):
        hint = f"run deploy {partner.option}"
        yield Problem(f"the bucket has no release of {app.spec_name}", hint, days=0)


def diagnostics(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yields the checks of a takeover, and the check of the partner."""
    yield from takeover_checks(layout, server)
    # A reason for a takeover, and no obstacle.
    if (partner := layout.site.partner) and server.has(Role.DB):
        yield Diagnostic(STANDBY, "the partner", partial(read_partner, partner), READ_GAUGES)


def takeover_checks(layout: Layout, server: Server) -> Iterable[Diagnostic]:
    """Yields the checks for what would make a takeover fail, on a database server of a site with a partner."""
    site = layout.site
    if not (partner := site.partner) or not server.has(Role.DB):
        return
    psql, data = f"{AS_POSTGRES} {PSQL} -h {FOLLOWER_SOCKETS}", layout.postgres.data
    extensions = shell_script("components/standby", "missing-extensions", PSQL=psql)
    disk = f"du -sB1 {data} | cut -f 1 && df --output=avail -B1 {data} | tail -n 1"
    heartbeat = f"{psql} -d postgres -c 'SELECT spec FROM {HEARTBEAT}'"  # noqa: S608
    specs = f"{heartbeat} && grep '^ *\"spec\":' {ROOT}/watch.json | cut -d '\"' -f 4"
    yield Diagnostic(STANDBY, FOLLOWER_CHECK, partial(read_follower, partner), READ_GAUGES)
    yield Diagnostic(STANDBY, "the spec", partial(read_specs, partner, applied_digest(partner, layout.vault)), specs)
    yield Diagnostic(STANDBY, "extensions", read_extensions, extensions)
    yield Diagnostic(STANDBY, "the disk", partial(read_disk, reserve(layout) + checkpoint_distance(layout)), disk)
    if server == site.with_role(Role.DB)[0]:
        provider = partial(read_provider, site, partner)
        yield Diagnostic(STANDBY, "releases", partial(read_releases, site, partner), f"{KEEP} partner ls")
        yield Diagnostic(STANDBY, TTL_CHECK, read_ttls, shlex.join([LOOK_UP, "ttl", *map(host_under, site.names)]))
        yield Diagnostic(STANDBY, PROVIDER_CHECK, provider, shlex.join([LOOK_UP, "reverse", *partner.addresses]))
