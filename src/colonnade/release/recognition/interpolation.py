"""Variables as the Compose specification has them: `${NAME:-default}`, and files of `NAME=value`."""

from __future__ import annotations

import re
from collections.abc import Mapping

REFERENCE = re.compile(r"\$(?:(\$)|([A-Za-z_]\w*)|\{(\w+)(:?[-+?])?)")
ASSIGNMENT = re.compile(
    r"""^[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*[=:][ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)'|([^\n]*))""",
    re.MULTILINE | re.DOTALL,
)
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "\\": "\\", "$": "$$"}
Values = Mapping[str, str | None]
"""None: the variable is set, and its value must not be copied."""


class Unresolved(str):
    """A text that still refers to a variable."""


def interpolate(text: str, values: Values) -> str:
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
    depth = 1
    for position in range(start, len(text)):
        depth += {"{": 1, "}": -1}.get(text[position], 0)
        if not depth:
            return position + 1
    return len(text)


def _value(name: str, operator: str, operand: str, values: Values) -> str | None:
    is_set = name in values and not (operator.startswith(":") and values[name] == "")
    if operator.endswith("+"):
        return interpolate(operand, values) if is_set else ""
    if operator.endswith("-") and not is_set:
        return interpolate(operand, values)
    return values.get(name)


def assignments(text: str, values: Values) -> dict[str, str]:
    """Of a file of variables. A value in single quotes is literal; others can refer to `values`."""
    assigned = dict[str, str]()
    for match in ASSIGNMENT.finditer(text):
        name, double, single, plain = match.groups()
        if single is not None:
            assigned[name] = single
        elif double is not None:
            assigned[name] = interpolate(re.sub(r"\\(.)", lambda m: ESCAPES.get(m[1], m[0]), double), values)
        else:
            assigned[name] = interpolate(re.sub(r"\s#.*", "", plain).strip(), values)
    return assigned
