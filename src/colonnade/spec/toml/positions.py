"""The position of every key and value in a TOML file, which tomllib does not report."""

from __future__ import annotations

import tomllib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

import tree_sitter_toml
from tree_sitter import Language, Node, Parser

Keys = tuple[str | int, ...]
"""The way to a value: table keys, and indexes into lists."""


@dataclass(frozen=True, slots=True)
class Place:
    """A position as editors count it: lines and columns from 1."""

    file: str
    line: int
    column: int

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}"


@dataclass(frozen=True)
class Positions:
    """Places by the way to them; `repeated`: the first key that is defined twice, and where again."""

    file: str
    keys: Mapping[Keys, Place] = field(repr=False)
    values: Mapping[Keys, Place] = field(repr=False)
    repeated: tuple[Keys, Place] | None = None

    def key(self, keys: Keys) -> Place:
        """Returns the position of a key, or of the nearest table around it."""
        keys = self.stated(keys)
        return self.keys.get(keys) or self.values.get(keys) or Place(self.file, 1, 1)

    def value(self, keys: Keys) -> Place:
        """Returns the position of a value, or of the nearest table or list around it."""
        keys = self.stated(keys)
        return self.values.get(keys) or self.key(keys)

    def stated(self, keys: Keys) -> Keys:
        """Returns the longest prefix of the keys that the file has.

        For example, the file may state nothing of a server but its address.
        """
        while keys and keys not in self.keys and keys not in self.values:
            keys = keys[:-1]
        return keys

    def without(self, table: Keys) -> Positions:
        keys, values = (
            {way: place for way, place in places.items() if way[: len(table)] != table}
            for places in (self.keys, self.values)
        )
        return Positions(self.file, keys, values, self.repeated)

    def under(self, overlay: Positions) -> Positions:
        """Returns these positions, with the overlay's positions for the keys that the overlay states."""
        return Positions(self.file, {**self.keys, **overlay.keys}, {**self.values, **overlay.values})


def index(file: str, text: str) -> Positions:
    """Returns the positions of a TOML text's keys and values. `file` is its name in messages."""
    source = text.encode()
    walker = _Walker(file, source)
    walker.document(syntax(source))
    return Positions(file, walker.keys, walker.values, walker.repeated)


def syntax(source: bytes) -> Node:
    """Parses a TOML text into a syntax tree that includes the comments."""
    return Parser(Language(tree_sitter_toml.language())).parse(source).root_node


class _Walker:
    def __init__(self, file: str, source: bytes) -> None:
        self.file = file
        self.lines = () if source.isascii() else source.split(b"\n")
        self.keys: dict[Keys, Place] = {}
        self.values: dict[Keys, Place] = {}
        self.stated: set[Keys] = set()
        self.repeated: tuple[Keys, Place] | None = None

    def document(self, root: Node) -> None:
        """Records the positions of all keys and values in the document."""
        for child in root.named_children:
            if child.type == "pair":
                self.pair(child, ())
            elif child.type in ("table", "table_array_element"):
                self.table(child)

    def table(self, node: Node) -> None:
        header, *pairs = without_comments(node)
        prefix = self.key(header, ())
        if node.type == "table":  # a spec has no lists of tables; to know where one begins is enough
            self.state(prefix, header)
            self.pairs(pairs, prefix)

    def pairs(self, nodes: Iterable[Node], prefix: Keys) -> None:
        for node in nodes:
            if node.type == "pair":
                self.pair(node, prefix)

    def pair(self, node: Node, prefix: Keys) -> None:
        """Records the positions of a pair's key and value."""
        key, *values = without_comments(node)
        keys = self.key(key, prefix)
        self.state(keys, key)
        for value in values:
            self.value(value, keys)

    def key(self, node: Node, prefix: Keys) -> Keys:
        """Records the position of each part of a dotted key, and returns the whole key."""
        for part in key_parts(node):
            prefix = (*prefix, key_name(part))
            self.keys.setdefault(prefix, self.place(part))
        return prefix

    def state(self, keys: Keys, node: Node) -> None:
        """Notes that the key is defined here, and remembers the first key that is defined twice."""
        if keys in self.stated and not self.repeated:
            self.repeated = keys, self.place(node)
        self.stated.add(keys)

    def value(self, node: Node, keys: Keys) -> None:
        """Records the position of the value, and of all that is inside it."""
        self.values.setdefault(keys, self.place(node))
        if node.type == "inline_table":
            self.pairs(node.named_children, keys)
        elif node.type == "array":
            for i, item in enumerate(without_comments(node)):
                self.value(item, (*keys, i))

    def place(self, node: Node) -> Place:
        """Returns the node's line and column, counted from 1 and in characters."""
        row, column = node.start_point
        if self.lines:  # the parser counts bytes, editors count characters
            column = len(self.lines[row][:column].decode())
        return Place(self.file, row + 1, column + 1)


def without_comments(node: Node) -> list[Node]:
    return [child for child in node.named_children if child.type != "comment"]


def key_parts(node: Node) -> list[Node]:
    """Returns the parts of `a.b.c`, which the grammar nests to the left."""
    parts = []
    while node.type == "dotted_key":
        node, last = node.named_children[0], node.named_children[-1]
        parts.append(last)
    return [node, *reversed(parts)]


def key_name(node: Node) -> str:
    text = (node.text or b"").decode()
    try:
        return next(iter(tomllib.loads(f"{text} = 0"))) if node.type == "quoted_key" else text
    except tomllib.TOMLDecodeError:  # looked at for a repeated key, before all of the text is known to be TOML
        return text
