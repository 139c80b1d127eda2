"""Values of `[postgres] settings` that PostgreSQL would refuse, or that Patroni would ignore."""

from __future__ import annotations

import json
from collections.abc import Iterator
from difflib import get_close_matches

from colonnade.components.shared.postgres_options import PatroniOptions
from colonnade.components.shared.postgres_paths import VERSION
from colonnade.components.shared.postgres_settings import settings
from colonnade.model.design import Note
from colonnade.model.site import Site
from colonnade.spec.checks.problems import Problem

# Of Patroni 4.0: CMDLINE_OPTIONS and the recovery parameters in postgresql/config.py.
OWNED = ("listen_addresses", "port", "cluster_name", "hot_standby", "primary_conninfo", "primary_slot_name",
         "restore_command", "recovery_min_apply_delay", "archive_cleanup_command", "recovery_end_command")  # fmt: skip
LEAST = {"max_connections": 25, "max_wal_senders": 3, "wal_keep_size": 16, "max_locks_per_transaction": 32,
         "max_replication_slots": 4, "max_worker_processes": 2}  # fmt: skip


def problems(site: Site) -> Iterator[Problem]:
    for name, value in site.option(PatroniOptions).settings.items():
        keys = ("postgres", "settings", name)
        # An extension defines it.
        if "." in name:
            continue
        if (setting := settings().get(name.lower())) is None:
            close = get_close_matches(name.lower(), settings(), n=1)
            hint = f'did you mean "{close[0]}"?' if close else "colonnade psql -- -c 'SHOW ALL' lists them"
            yield Problem(keys, f"PostgreSQL {VERSION} has no such setting", hint, at_key=True)
        elif setting.context == "internal":
            yield Problem(keys, "this setting cannot be changed", "remove it", at_key=True)
        elif not setting.accepts(value):
            text = f"expected {setting.expected}, got {json.dumps(value, ensure_ascii=False)}"
            yield Problem(keys, text, "correct it, or remove it for the default")


def notes(site: Site) -> Iterator[Note]:
    for name, value in site.option(PatroniOptions).settings.items():
        if name in OWNED or name.startswith("recovery_target"):
            yield Note("warning", f"{name} in [postgres] settings has no effect: Patroni sets it")
        elif name in LEAST and (settings()[name].number(value) or 0) < LEAST[name]:
            yield Note("warning", f"{name} in [postgres] settings has no effect: Patroni needs at least {LEAST[name]}")
