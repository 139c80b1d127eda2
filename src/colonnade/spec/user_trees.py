"""Users' JSON and YAML as lists and dictionaries, within limits.

Values of YAML stay text, whatever their tags: PyYAML follows YAML 1.1, in which NO is false and 22:30 is 1350.
"""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Callable, Iterator
from typing import Any

import yaml

from colonnade.errors import UserError

DEEPEST = 50
"""Levels. Providers' JSON has about ten."""
MOST_VALUES = 500_000
"""With aliases expanded. A provider describes a server with a few hundred."""
SPACE = re.compile(r"\s*")
NULL = ("", "~", "null", "Null", "NULL")
MERGE = "<<"


def read_json(text: str, where: str) -> Any:
    """Parses JSON. Several documents in a row become a list. Raises JSONDecodeError, and UserError past the limits."""
    documents, position, decoder = list[Any](), _after_space(text, 0), json.JSONDecoder(parse_int=str)
    try:
        while position < len(text):
            document, end = decoder.raw_decode(text, position)
            documents.append(document)
            position = _after_space(text, end)
    except RecursionError:
        raise _past_limits(where) from None
    return within_limits(documents, where)


def read_yaml(text: str, where: str, unquoted: Callable[[str], str] = str) -> Any:
    """Parses YAML. Several documents become a list. `unquoted` converts each value without quotes.

    Raises YAMLError, and UserError past the limits, for a key defined twice and for an alias without an anchor.
    """
    # Events, since PyYAML's loaders refuse an anchor that is defined again, and crash on deep nesting.
    events: Iterator[Any] = yaml.parse(text, yaml.CBaseLoader)
    anchors, values = dict[str | None, Any](), itertools.count()

    def node(start: Any, depth: int, is_key: bool = False) -> Any:
        """Returns the value that begins with the event `start`, and consumes its events. Raises past the limits."""
        if depth > DEEPEST or (not is_key and next(values) > MOST_VALUES):
            raise _past_limits(where)
        line = start.start_mark.line + 1
        if isinstance(start, yaml.AliasEvent):
            if start.anchor not in anchors:
                problem, hint = f"*{start.anchor} names no anchor", f"define &{start.anchor} above, or quote the value"
                raise UserError(f"{where}:{line}", problem, hint)
            return anchors[start.anchor]
        value: Any
        if not isinstance(start, yaml.ScalarEvent):
            is_mapping, children = isinstance(start, yaml.MappingStartEvent), list[tuple[Any, int]]()
            while not isinstance(event := next(events), yaml.CollectionEndEvent):
                child = node(event, depth + 1, is_mapping and len(children) % 2 == 0)
                children.append((child, event.start_mark.line + 1))
            value = _mapping(children, where) if is_mapping else [child for child, _ in children]
        elif is_key or start.style or start.tag:
            value = start.value
        else:
            value = None if start.value in NULL else unquoted(start.value)
        anchors[start.anchor] = value
        return value

    documents = [node(event, 0) for event in events if isinstance(event, yaml.NodeEvent)]
    return _with_merges(within_limits(documents, where))


def _with_merges(node: Any) -> Any:
    """Resolves YAML's `<<`. A mapping's own keys win over merged ones, and the first merged mapping over later ones."""
    if isinstance(node, list):
        return [_with_merges(item) for item in node]
    if not isinstance(node, dict):
        return node
    mapping = {key: _with_merges(value) for key, value in node.items()}
    bases = mapping.pop(MERGE, [])
    return {key: value for base in (*bases[::-1], mapping) if isinstance(base, dict) for key, value in base.items()}


def _mapping(children: list[tuple[Any, int]], where: str) -> dict[str, Any]:
    """Builds a mapping from `children`, which are keys and values in turn, each with its line."""
    mapping = dict[str, Any]()
    for (key, line), (value, _) in zip(children[::2], children[1::2], strict=True):
        if key == MERGE:
            mapping.setdefault(MERGE, []).extend(value if isinstance(value, list) else [value])
            continue
        if isinstance(key, str) and key in mapping:
            raise UserError(f"{where}:{line}", f"{key} is defined twice", "keep one of the two, or rename it")
        # A template's {{ name }} is a key that is no text.
        mapping[key if isinstance(key, str) else f"line {line}"] = value
    return mapping


def within_limits(documents: list[Any], where: str) -> Any:
    """Returns the one document, or the list of several. Raises UserError if they are too deep or too large."""
    level, count = documents, 0
    for _ in range(DEEPEST + 1):
        below = list[Any]()
        for node in level:
            if isinstance(node, dict | list):
                below.extend(node.values() if isinstance(node, dict) else node)
                if count + len(below) > MOST_VALUES:
                    raise _past_limits(where)
        if not below:
            return documents[0] if len(documents) == 1 else documents
        level, count = below, count + len(below)
    raise _past_limits(where)


def _after_space(text: str, position: int) -> int:
    """Returns the position after any white space at this position."""
    space = SPACE.match(text, position)
    return space.end() if space else position


def _past_limits(where: str) -> UserError:
    """Returns the error for a document that is too deep or too large."""
    text = f"too deep or too large: expected at most {DEEPEST} levels and {MOST_VALUES:,} values, with aliases expanded"
    return UserError(where, text, "check that this is the right file")
