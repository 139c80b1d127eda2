"""The text of the spec for a draft. It has only what is particular to the project, and the open questions."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

from colonnade.init.account import printable
from colonnade.init.questions import toml_key
from colonnade.init.translate.draft import TABLES, Draft
from colonnade.spec.checks.unanswered import MARK

SERVERS = '[servers]\nall = { a = "203.0.113.2", b = "203.0.113.3", c = "203.0.113.4" }\n'


def spec_text(folder: str, servers: str, draft: Draft, notes: Sequence[str]) -> str:
    """Returns the spec. The site is named after the project's `folder`, and `servers` is the text of that table."""
    name = re.sub(r"[^a-z0-9]+", "-", folder.lower()).strip("-") or "shop"
    name = (name if name[0].isalpha() else f"site-{name}")[:32].strip("-")
    head = (
        f'name = "{name}"  # `colonnade explain KEY` says what a key means',
        f'domain = "{name}.example.com"  # where visitors reach the site',
        "",
        servers,
        "[apps.web]",
    )
    comments = [*_questions(draft), *(printable(f"# note: {note}") for note in notes)]
    return "\n".join((*head, *_lines(draft), *(("", *comments) if comments else ()), ""))


def _lines(draft: Draft) -> Iterator[str]:
    """Yields the lines for the app and its closed paths, with comments on their origin."""
    sources = draft.account.sources

    def origin(key: str) -> str:
        return printable(f"  # from {sources[key][0]}") if key in sources else ""

    for key, value in draft.app_table().items():
        if key in TABLES:
            yield from ("", f"[apps.web.{key}]")
            yield from (f"{toml_key(name)} = {_toml(item)}{origin(f'{key}.{name}')}" for name, item in value.items())
        else:
            yield f"{key} = {_toml(value)}{origin(key)}"
    for name, path in draft.below("access").items():
        yield from ("", f"[access.{name}]{origin(f'access.{name}')}", f"path = {_toml(path)}")
        yield 'allow = ["127.0.0.1"]  # no visitor: the app decides who gets these files'


def _questions(draft: Draft) -> Iterator[str]:
    """Yields the questions as comments, the worst first. Each dangerous entry has its own line."""
    for first, *others in draft.account.grouped_questions:
        if first.is_dangerous:
            yield from (f"# {MARK} {entry}" for entry in (first, *others))
        else:
            also = f"  # also for {', '.join(entry.name for entry in others)}" if others else ""
            yield printable(f"# open: {first}{also}")


def _toml(value: Any) -> str:
    if isinstance(value, dict):
        return f"{{ {', '.join(f'{key} = {_toml(item)}' for key, item in value.items())} }}"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
