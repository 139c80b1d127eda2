"""What a dump needs of the database that it is loaded into. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator

from colonnade.components.shared.postgres.extensions import extensions, extensions_of
from colonnade.errors import UserError
from colonnade.model.app import App

BY_CODE_POINT = re.compile(r"C|POSIX|C\.utf-?8|PG_UNICODE_FAST|en-US-u-va-posix|", re.IGNORECASE)


def require_extensions(app: App, dump: str, names: Collection[str]) -> None:
    """UserError unless the site or the app can create each of them."""
    if "timescaledb" in names:
        problem = "has timescaledb, whose dumps only a superuser can load; nothing was changed"
        raise UserError(dump, problem, "create the tables by your migration, and move their rows with \\copy in psql")
    if unknown := [name for name in names if name not in extensions()]:
        options = " ".join(f"--exclude-extension={name}" for name in unknown)
        problem = f"needs extensions that Debian does not have: {', '.join(unknown)}; nothing was changed"
        raise UserError(dump, problem, f"if the app does not use them: pg_dump {options}, from version 17 on")
    if missing := [name for name in names if name not in extensions_of(app) and not extensions()[name].needs_no_key]:
        line = f"extensions = {json.dumps([*app.database.extensions, *missing])}"
        problem = f"needs extensions that {app.name} does not have: {', '.join(missing)}; nothing was changed"
        raise UserError(dump, problem, f"write {line} in [apps.{app.spec_name}.database], then colonnade apply")


def sort_order_warnings(app: App, dump: str, theirs: str | None, ours: str) -> Iterator[str]:
    """`theirs` is the dump's locale, if it names one. `ours` is ICU's name, or empty for code points."""
    here = f"{app.name} will sort by {ours or 'code point (Zoe before adam)'}"
    table = f"[apps.{app.spec_name}.database]"
    if theirs is None and not ours:
        yield f'{dump} does not say how it sorted text, and {here}. Most hosts sort as locale = "en-US" in {table} does'
    elif theirs is not None and (wanted := icu_name(theirs)).lower() != icu_name(ours).lower():
        line = f'locale = "{wanted or "en-US-u-va-posix"}"'
        yield f"{dump} sorted text by {theirs}, and {here}. To keep the order, write {line} in {table} first"


def icu_name(locale: str) -> str:
    """`de-DE` for `de_DE.UTF-8`; empty for an order by code point."""
    if BY_CODE_POINT.fullmatch(locale):
        return ""
    name = re.split(r"[.@]", locale)[0].replace("_", "-")
    # Windows has names such as `English_United States.1252`.
    return name if re.fullmatch(r"[a-z]{2,3}(-\w+)*", name) else "en-US"
