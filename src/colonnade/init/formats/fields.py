"""The declarations of a project's file as a tree, which remembers what a reader has taken.

A reader takes single values and never a whole table, so a key that no reader knows is still there at the end.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from colonnade.init.declarations import Unused
from colonnade.init.project.documents import as_command, as_table, as_text

Keys = tuple[str | int, ...]
UNKNOWN = "init does not read it"


@dataclass(frozen=True, slots=True)
class Field:
    """A value, a list or a table of a file. A field that the file lacks has the value None."""

    value: Any
    keys: Keys = ()
    _taken: set[Keys] = field(default_factory=set)

    def __getitem__(self, key: str) -> Field:
        return replace(self, value=as_table(self.value).get(key), keys=(*self.keys, key))

    def __bool__(self) -> bool:
        return self.value is not None

    def table(self) -> dict[str, Field]:
        """Returns the fields of a table by their names."""
        return {key: self[key] for key in as_table(self.value)}

    def items(self) -> list[Field]:
        """Returns the items of a list. Any other value counts as a list of one item."""
        if not isinstance(self.value, list):
            return [self] if self else []
        return [replace(self, value=item, keys=(*self.keys, index)) for index, item in enumerate(self.value)]

    def text(self) -> str:
        """Takes a single value. The reader must declare it. A table stays, and gives no text."""
        if self.value and isinstance(self.value, Mapping | list):
            return ""
        self._taken.add(self.keys)
        return "" if isinstance(self.value, Mapping | list) else as_text(self.value)

    def texts(self) -> list[str]:
        """Takes the single values of a list."""
        return [text for item in self.items() if (text := item.text())]

    def command(self) -> str:
        """Takes a command, which is a text or a list of words."""
        return as_command([item.text() for item in self.items()] if isinstance(self.value, list) else self.text())

    def take_copy(self) -> None:
        """Takes all of this field, because an equal field elsewhere has its entries already."""
        self._taken.update(leaf.keys for leaf in self._leaves())

    def unused(self, source: str, prefix: str = "") -> list[Unused]:
        """Returns each value that the reader has not taken, by its name alone."""
        rest = (leaf.keys for leaf in self._leaves() if leaf.keys and leaf.keys not in self._taken)
        return [Unused("setting", f"{prefix}{name}", source, UNKNOWN) for name in dict.fromkeys(map(_name, rest))]

    def _leaves(self) -> Iterator[Field]:
        inner = self.items() if isinstance(self.value, list) else list(self.table().values())
        if not inner:
            yield self
        for child in inner:
            yield from child._leaves()


def _name(keys: Keys) -> str:
    """Returns a name such as `vm[0].size`. The values of a plain list share the name of the list."""
    named = keys[:-1] if isinstance(keys[-1], int) else keys
    return "".join(f"[{key}]" if isinstance(key, int) else f".{key}" for key in named).removeprefix(".")
