"""Decides which variables of another platform become secrets, and what the spec must say about them."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Mapping

from colonnade.components.app.api import SET
from colonnade.spec.loading import Loaded
from colonnade.spec.secrets.store import named_secrets

# An app keeps its SECRET_KEY, so that its visitors stay logged in.
OF_THE_SITE = frozenset({*SET, "PORT"}) - {"SECRET_KEY"}
OF_HEROKU = re.compile(r"HEROKU_(?:POSTGRESQL|REDIS)_\w*URL|REDIS_TLS_URL|DATABASE_CONNECTION_POOL_URL")


def left_out(loaded: Loaded, values: Mapping[str, str]) -> dict[str, str]:
    """Return the reason for each variable that is not imported. A secret that the spec names needs only a value."""
    named, plain = named_secrets(loaded), {name for app in loaded.site.apps for name, _ in app.env}
    reasons = {}
    for name, value in values.items():
        if not value:
            reasons[name] = "its value is empty"
        elif name in named:
            continue
        elif name in OF_THE_SITE:
            reasons[name] = "the site sets it"
        elif OF_HEROKU.fullmatch(name):
            reasons[name] = "it belongs to Heroku's database or cache"
        elif name in plain:
            reasons[name] = "the spec has it in env"
    return reasons


def lines_for_spec(loaded: Loaded, names: Collection[str]) -> Iterator[str]:
    """Yield the lines that give an app those secrets that the spec does not name yet."""
    missing, apps = sorted({*names} - named_secrets(loaded)), loaded.site.apps
    if not missing:
        return
    if len(apps) == 1:
        yield f"[apps.{apps[0].spec_name}]"
        yield f"secrets = {json.dumps([*apps[0].secrets, *missing])}"
    else:
        yield f"secrets = {json.dumps(missing)}  # add these names in each app that needs them"
