"""What a spec may hold, for editors (JSON Schema) and for people."""

from __future__ import annotations

import json
from collections.abc import Iterator
from copy import deepcopy
from typing import Any

from colonnade.errors import Exit, UserError
from colonnade.spec.checks.problems import nearest
from colonnade.spec.tables.lookup import Node, bare_schema, children, describe, find


def json_schema() -> dict[str, Any]:
    """Returns the JSON Schema of colonnade.toml, with the `x-` keys that every table may have."""
    schema = deepcopy(bare_schema())
    for table in (schema, *schema["$defs"].values()):
        if table.get("additionalProperties") is False:
            table["patternProperties"] = {"^x-": {}}
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", **schema, "title": "colonnade.toml"}


def explain(key: str) -> str:
    """Describes a dotted key: its meaning, type and default, and for a table also its keys.

    The key may contain user-defined names, as in `apps.web.health` and `servers.db.db1.zone`; the empty
    key is the whole spec. A key without its table, such as `host`, is explained for each table that has it.
    Raises UserError for a key that a spec cannot have.
    """
    keys = tuple(key.split(".")) if key else ()
    node = find(keys)
    if node is None:
        if matches := [full for full in _all_keys(()) if full[-len(keys) :] == keys]:
            return "\n\n".join(explain(".".join(full)) for full in matches)
        raise _unknown(keys)
    inner = [_line(name, child) for name, child in _inner(keys).items()]
    return "\n".join([key or "colonnade.toml", *_about(node), *([""] if inner else []), *inner])


def _all_keys(table: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Yield every key below the table. NAME stands for a name that the user gives."""
    known = children(table)
    yield from ((*table, name) for name in known)
    # Servers have the same keys in every role.
    for name in ["all"] if table == ("servers",) else known:
        yield from _all_keys((*table, name))
    if not known and children((*table, "NAME")):
        yield from _all_keys((*table, "NAME"))


def _about(node: Node) -> list[str]:
    """Returns the lines with a key's description, type, default and example."""
    lines = [f"  {node['description']}"] if "description" in node else []
    lines.append(f"  type     {describe(node)}")
    if "default" in node:
        lines.append(f"  default  {_shown(node['default'])}")
    if "examples" in node:
        lines.append(f"  example  {_shown(node['examples'][0])}")
    return lines


def _shown(value: object) -> str:
    """Formats a default or an example as JSON, or as "not set"."""
    return "not set" if value is None else json.dumps(value, ensure_ascii=False)


def _inner(keys: tuple[str, ...]) -> dict[str, Node]:
    """Returns the keys of a table, or of the tables in it whose names the user gives."""
    entries = {f"NAME.{name}": child for name, child in children((*keys, "NAME")).items()}
    return children(keys) or entries


def _line(name: str, node: Node) -> str:
    """Formats a key's name and description as a line."""
    return f"  {name:<17}  {node.get('description', '')}".rstrip()


def _unknown(keys: tuple[str, ...]) -> UserError:
    """Returns the error for an unknown key. It names the first unknown part, and the nearest known key there."""
    end = next(end for end in range(1, len(keys) + 1) if find(keys[:end]) is None)
    around, wrong = keys[: end - 1], keys[end - 1]
    prefix = "".join(f"{key}." for key in around)
    names = {f"{prefix}{name}" for name in children(around)}
    hint = nearest(prefix + wrong, names) or f"`colonnade explain {'.'.join(around)}` shows what is known"
    return UserError("", f"{prefix}{wrong}: unknown key", hint, exit_code=Exit.USAGE)
