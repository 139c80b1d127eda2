"""How much Linux passes to a program in its variables. Beyond that the program does not start."""

from __future__ import annotations

# MAX_ARG_STRLEN, for `NAME=value` and a zero byte.
LONGEST_VARIABLE = 131_072
# ARG_MAX with the usual stack of 8 MB, less room for the command and for the variables of the release and the unit.
ALL_VARIABLES = 2_000_000


def size_problem(name: str, value: str) -> str | None:
    """Returns why no program can be started with this variable, or None."""
    size, most = len(value.encode()), LONGEST_VARIABLE - len(f"{name}=\0")
    return f"the value has {size:,} bytes, and Linux passes at most {most:,} in this variable" if size > most else None
