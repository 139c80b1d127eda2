"""Reads the sizes that people type: `768M`, `768mb`, `1.5 GiB`. However it is spelled, a unit is a power of 1024."""

from __future__ import annotations

import re
from collections.abc import Mapping
from fractions import Fraction
from math import ceil

from pydantic import AfterValidator

from colonnade.model.option_values import wrong_value

UNITS = {"B": 1, "K": 1 << 10, "M": 1 << 20, "G": 1 << 30, "T": 1 << 40}
SIZE = r"^([0-9]{1,18}(?:\.[0-9]{1,6})?) ?(?:([KMGTkmgt])(?:[iI]?[bB])?|[bB])?$"
# The daemons count bytes in 63 bits.
LARGEST = 1 << 62
IN_SPEC = {"K": "K", "M": "M", "G": "G", "T": "T"}


def size_in_bytes(size: str) -> int:
    """Returns the bytes of a size. A number without a unit is bytes. Raises ValueError for any other text."""
    if not (match := re.fullmatch(SIZE, size)):
        raise ValueError(f"{size!r} is not a size")
    return ceil(Fraction(match[1]) * UNITS[(match[2] or "B").upper()])


def size_text(size: int, spellings: Mapping[str, str] = IN_SPEC) -> str:
    """Returns the bytes for a spec or a daemon, in the largest of its units that needs no fraction."""
    unit = next((unit for unit in reversed([*spellings]) if size and size % UNITS[unit] == 0), None)
    return f"{size // UNITS[unit]}{spellings[unit]}" if unit else str(size)


def whole(unit: str, *, or_zero: bool = False, spellings: Mapping[str, str] = IN_SPEC) -> AfterValidator:
    """Returns the validator of a key whose size is a whole number of this unit. It gives each size one spelling."""

    def check(text: str) -> str:
        size, step = size_in_bytes(text), UNITS[unit]
        if size and step > 1 and text[-1].isdigit():
            raise wrong_value(f'"{text}" has no unit', f'write "{text}M" or "{text}G"')
        if size > LARGEST:
            raise wrong_value(f'"{text}" is more than a server can count', "write a smaller size")
        if size % step or not (size or or_zero):
            expected = f"at least 1{unit}" if size < step else f"a whole number of {unit}"
            larger = size_text(max(1, ceil(Fraction(size, step))) * step)
            raise wrong_value(f'expected {expected}, got "{text}"', f'did you mean "{larger}"?')
        return size_text(size, spellings)

    return AfterValidator(check)
