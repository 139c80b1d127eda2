"""Values of `[postgres] settings` that PostgreSQL would refuse, or that Patroni would ignore; the apps' databases."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from difflib import get_close_matches

from colonnade.components.shared.postgres.connections import least_limit, needed_connections, stated_connections
from colonnade.components.shared.postgres.extensions import CRON, OTHER_NAMES, extensions
from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.components.shared.postgres.readers import has_replicas, readers_of
from colonnade.components.shared.postgres.settings import settings
from colonnade.model.design import Note
from colonnade.model.postgres import DEFAULT
from colonnade.model.site import Site
from colonnade.spec.checks.problems import Problem

# Of Patroni 4.0: CMDLINE_OPTIONS and the recovery parameters in postgresql/config.py.
OWNED = ("listen_addresses", "port", "cluster_name", "hot_standby", "primary_conninfo", "primary_slot_name",
         "restore_command", "recovery_min_apply_delay", "archive_cleanup_command", "recovery_end_command")  # fmt: skip
LEAST = {"max_connections": 25, "max_wal_senders": 3, "wal_keep_size": 16, "max_locks_per_transaction": 32,
         "max_replication_slots": 4, "max_worker_processes": 2}  # fmt: skip
# ICU refuses options that it does not know. In this form and order PostgreSQL stores a name as it is written.
LOCALE = re.compile(
    r"[a-z]{2,3}(-[A-Za-z]{4})?(-[A-Za-z]{2}|-\d{3})?(-u(?=-)(-co-[a-z]{3,8})?(-ka-(shifted|noignore))?"
    r"(-kf-(upper|lower))?(-kn)?(-ks-(level[1-4]|identic))?(-va-posix)?)?"
)
UNUSABLE = {
    **dict.fromkeys(("pgautofailover", "repmgr"), "manages failovers, which Patroni does here"),
    **dict.fromkeys(("decoderbufs", "pg_proctab"), "has no default version that CREATE EXTENSION can install"),
}


def problems(site: Site) -> Iterator[Problem]:
    """Yields problems with PostgreSQL's settings, and with the apps' extensions and locales."""
    yield from _settings(site)
    yield from _extensions(site)
    for app in site.apps:
        if app.database.locale and not LOCALE.fullmatch(app.database.locale):
            text = f'expected a language, then perhaps a region and options in order, got "{app.database.locale}"'
            yield Problem(
                ("apps", app.spec_name, "database", "locale"), text, '"en-US", "de-u-co-phonebk" or "und-u-kn"'
            )


def _extensions(site: Site) -> Iterator[Problem]:
    """Yields problems with the apps' extensions, such as one that Debian lacks."""
    with_cron = [app.name for app in site.apps if CRON in app.database.extensions]
    for app in site.apps:
        for index, name in enumerate(app.database.extensions):
            keys = ("apps", app.spec_name, "database", "extensions", index)
            if name not in extensions():
                yield Problem(
                    keys, f'Debian has no extension "{name}" for PostgreSQL {DEFAULT.version}', _instead_of(name)
                )
            elif name in UNUSABLE:
                yield Problem(keys, f"{name} {UNUSABLE[name]}", "remove it")
            elif name == CRON and app.name != with_cron[0]:
                text = f"{CRON} works in one database, and {with_cron[0]} has it"
                yield Problem(keys, text, f"run the statements from [apps.{app.spec_name}.jobs]")


def _instead_of(name: str) -> str:
    """Returns the hint for an unknown extension."""
    close = [OTHER_NAMES[name]] if name in OTHER_NAMES else get_close_matches(name, extensions(), n=1)
    return f'did you mean "{close[0]}"?' if close else "the name that CREATE EXTENSION takes, such as vector or postgis"


def _settings(site: Site) -> Iterator[Problem]:
    """Yields a problem for each unknown setting of PostgreSQL, and for each value that it would refuse."""
    for name, value in site.option(PatroniOptions).settings.items():
        keys = ("postgres", "settings", name)
        # An extension defines it.
        if "." in name:
            continue
        if (setting := settings().get(name.lower())) is None:
            close = get_close_matches(name.lower(), settings(), n=1)
            hint = f'did you mean "{close[0]}"?' if close else "colonnade psql -- -c 'SHOW ALL' lists them"
            yield Problem(keys, f"PostgreSQL {DEFAULT.version} has no such setting", hint, at_key=True)
        elif setting.context == "internal":
            yield Problem(keys, "this setting cannot be changed", "remove it", at_key=True)
        elif not setting.accepts(value):
            text = f"expected {setting.expected}, got {json.dumps(value, ensure_ascii=False)}"
            yield Problem(keys, text, "correct it, or remove it for the default")


def connection_problems(site: Site) -> Iterator[Problem]:
    """Yields the limits of connections that cannot be kept."""
    needed, total = needed_connections(site), stated_connections(site)
    for app in site.apps:
        keys, least = ("apps", app.spec_name, "database", "connections"), least_limit(site, app.name)
        if app.database.connections and app.database.connections < least:
            yield Problem(keys, f"expected at least {least} for this many app servers", "raise it, or remove it")
        elif app.database.connections and total and needed > total:
            text = f"all apps and the site need {needed} connections, and max_connections is {total}"
            yield Problem(keys, text, "lower it, or remove max_connections from [postgres] settings")


def notes(site: Site) -> Iterator[Note]:
    """Yields warnings about readers without a replica, and about settings that have no effect."""
    if readers_of(site) and not has_replicas(site):
        text = "readers use the primary, because the site has no replica: their queries can slow the app"
        yield Note("warning", f"{text}, and they can send NOTIFY")
    for name, value in site.option(PatroniOptions).settings.items():
        if name in OWNED or name.startswith("recovery_target"):
            yield Note("warning", f"{name} in [postgres] settings has no effect: Patroni sets it")
        elif name in LEAST and (settings()[name].number(value) or 0) < LEAST[name]:
            yield Note("warning", f"{name} in [postgres] settings has no effect: Patroni needs at least {LEAST[name]}")
