"""Users' JSON and YAML as lists and dictionaries, within limits. Values of YAML stay text, whatever their tags."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

import yaml

from colonnade.errors import UserError

DEEPEST = 50
"""Levels. Providers' JSON has about ten."""
MOST_VALUES = 500_000
"""With aliases expanded. A provider describes a server with a few hundred."""
SPACE = re.compile(r"\s*")


def read_json(text: str, where: str) -> Any:
    """Several documents in a row are a list. Raises JSONDecodeError, and UserError past the limits."""
    documents, position, decoder = list[Any](), _after_space(text, 0), json.JSONDecoder(parse_int=str)
    try:
        while position < len(text):
            document, end = decoder.raw_decode(text, position)
            documents.append(document)
            position = _after_space(text, end)
    except RecursionError:
        raise _past_limits(where) from None
    return _within_limits(documents, where)


def read_yaml(text: str, where: str) -> Any:
    """Several documents are a list. Raises YAMLError, and UserError past the limits or for a key defined twice."""
    # Events, since PyYAML's loaders recurse without a limit.
    events = yaml.parse(text, getattr(yaml, "CBaseLoader", yaml.BaseLoader))
    starts = (event for event in events if isinstance(event, yaml.NodeEvent))
    return _within_limits([_node(start, events, {}, where, 0) for start in starts], where)


def _node(start: yaml.NodeEvent, events: Iterator[Any], anchors: dict[str, Any], where: str, depth: int) -> Any:
    if depth > DEEPEST:
        raise _past_limits(where)
    if isinstance(start, yaml.AliasEvent):
        return anchors.get(str(start.anchor), "")
    value: Any
    if isinstance(start, yaml.ScalarEvent):
        value = start.value
    else:
        children = []
        while not isinstance(event := next(events), yaml.CollectionEndEvent):
            children.append((_node(event, events, anchors, where, depth + 1), event.start_mark.line + 1))
        value = _mapping(children, where) if isinstance(start, yaml.MappingStartEvent) else [n for n, _ in children]
    if start.anchor:
        anchors[start.anchor] = value
    return value


def _mapping(children: list[tuple[Any, int]], where: str) -> dict[str, Any]:
    """`children` are keys and values in turn, each with its line."""
    mapping = dict[str, Any]()
    for (key, line), (value, _) in zip(children[::2], children[1::2], strict=True):
        if isinstance(key, str) and key in mapping and key != "<<":
            raise UserError(f"{where}:{line}", f"{key} is defined twice", "keep one of the two, or rename it")
        # A template's {{ name }} is a key that is no text.
        mapping[key if isinstance(key, str) else f"line {line}"] = value
    return mapping


def _within_limits(documents: list[Any], where: str) -> Any:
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
    space = SPACE.match(text, position)
    return space.end() if space else position


def _past_limits(where: str) -> UserError:
    text = f"too deep or too large: expected at most {DEEPEST} levels and {MOST_VALUES:,} values, with aliases expanded"
    return UserError(where, text, "check that this is the right file")
