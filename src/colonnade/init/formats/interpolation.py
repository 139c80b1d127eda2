"""Variables as the Compose specification has them: `${NAME:-default}`, and files of `NAME=value`."""

from __future__ import annotations

import re
from collections.abc import Mapping

from colonnade.init.declarations import is_secret
from colonnade.spec.secrets.config_vars import bindings, first_line

REFERENCE = re.compile(r"\$(?:(\$)|([A-Za-z_]\w*)|\{(\w+)(:?[-+?])?)")
HARMLESS = re.compile(r"(?!.*[A-Za-z0-9]{20})[\w.,:/ -]*")
"""A value that cannot be a token or a URL with a password."""
Values = Mapping[str, str | None]
"""Values by name. None stands for a variable that is set, and whose value must not be copied."""


class Unresolved(str):
    """A text that still refers to a variable."""


def interpolate(text: str, values: Values) -> str:
    """Expands variables as compose does. Returns an `Unresolved` string if a variable has no value."""
    parts, position = list[str](), 0
    while match := REFERENCE.search(text, position):
        escaped, bare, name, operator = match.groups()
        end = _closing_brace(text, match.end()) if name else match.end()
        parts.append(text[position : match.start()])
        value = "$" if escaped else _value(name or bare, operator or "", text[match.end() : end - 1], values)
        parts.append(Unresolved(f"${{{name or bare}}}") if value is None else value)
        position = end
    result = "".join((*parts, text[position:]))
    return Unresolved(result) if any(isinstance(part, Unresolved) for part in parts) else result


def _closing_brace(text: str, start: int) -> int:
    """Returns the position after the matching closing brace, or the text's length if there is none."""
    depth = 1
    for position in range(start, len(text)):
        depth += {"{": 1, "}": -1}.get(text[position], 0)
        if not depth:
            return position + 1
    return len(text)


def _value(name: str, operator: str, operand: str, values: Values) -> str | None:
    """Returns the value of a reference with its operator, such as `:-` or `:+`, or None if it has no value."""
    is_set = name in values and not (operator.startswith(":") and values[name] == "")
    if operator.endswith("+"):
        return interpolate(operand, values) if is_set else ""
    if operator.endswith("-") and not is_set:
        return interpolate(operand, values)
    return values.get(name)


def assignments(text: str) -> dict[str, str]:
    """Parses a file of variables. A value in single quotes is literal; others can refer to earlier harmless values."""
    assigned, values = dict[str, str](), dict[str, str | None]()
    for binding, quote in bindings(text):
        if name := binding.key:
            value = f"${{{name}}}" if binding.value is None else binding.value
            value = value.replace("\\$", "$$") if quote == '"' else value
            assigned[name] = value if quote == "'" else interpolate(value, values)
            values |= harmless({name: assigned[name]})
    return assigned


def malformed_lines(text: str) -> list[int]:
    """Returns the numbers of the lines in a file of variables that are no assignment."""
    return [first_line(binding) for binding, _ in bindings(text) if binding.error]


def harmless(assigned: Mapping[str, str]) -> dict[str, str | None]:
    """Returns the values, with None for those that may be secret: they do not belong in a spec."""
    return {
        n: value if HARMLESS.fullmatch(value) and not is_secret(n, value) else None for n, value in assigned.items()
    }
