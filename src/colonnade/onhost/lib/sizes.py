"""Prints sizes, on servers and on the operator's computer."""

from __future__ import annotations

# As in the spec, and as df, free and PostgreSQL count.
UNITS = {"B": 1, "kB": 1 << 10, "MB": 1 << 20, "GB": 1 << 30, "TB": 1 << 40}


def format_size(size: float, unit: str = "") -> str:
    """Returns bytes as `7.3 MB`, `768 MB` or `10 GB`.

    With `unit` it returns a whole number of that unit, for sizes that are compared or that show progress.
    """
    if unit:
        return f"{int(size) // UNITS[unit]:,} {unit}"
    unit = next((unit for unit in reversed(UNITS) if abs(size) >= UNITS[unit]), "B")
    number = size / UNITS[unit]
    return f"{number:,.{1 if number < 100 else 0}f}".removesuffix(".0") + f" {unit}"
