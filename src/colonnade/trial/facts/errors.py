"""The line that says why a program failed, and what that line suggests."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.trial.facts.debian_packages import library_advice
from colonnade.trial.facts.fact import Advice, Cure, Fact, line_advice

TRACEBACK = "Traceback (most recent call last):"
COLOUR = re.compile(r"\x1b\[[0-9;]*m")
EXCEPTION = re.compile(
    r"^\s{0,2}(?:Uncaught |Caused by: |<ref \*\d+> )?[\w.:$\\]*(Error|Exception)\b( \[\w+\])?:|^panic: "
)
COMPLAINT = re.compile(r"(?i)\b(error|fatal|panic|exception|failed|not found|cannot|denied|required|missing)\b")
UNSET = re.compile(r"(?i)KeyError|not (set|defined|found)|environment|required|missing|must be set")
VARIABLE = re.compile(r"\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b|(?<=KeyError: ')[A-Z]+")
LOG = "output.log"
LOOK = f"correct the app's code or settings; its output is in .colonnade/lab/try/{LOG}"
SHOWN = 20
"""The most lines that are shown of a traceback, or of a failed step."""
AFTER = 5
"""The number of last lines that are shown of a failed step whose error is further up."""
LONGEST = 300


def plain(line: str) -> str:
    return COLOUR.sub("", line).rstrip()


def exception(lines: Sequence[str]) -> str:
    """Returns the message of the last traceback or exception in a program's output, or nothing."""
    starts = [number for number, line in enumerate(lines) if line.endswith(TRACEBACK)]
    after = _without_prefix(lines[starts[-1] :])[1:] if starts else ()
    message = next((line for line in after if line[:1].strip()), "")
    return (message or next((line for line in reversed(lines) if EXCEPTION.search(line)), "")).strip()[:LONGEST]


def _without_prefix(lines: Sequence[str]) -> list[str]:
    """Returns the lines of a traceback without the time and level that a logger has put before them."""
    prefix = re.sub(r"\d", r"\\d", re.escape(lines[0].removesuffix(TRACEBACK)))
    return [re.sub(f"^{prefix}", "", line) for line in lines]


def last_error(lines: Sequence[str]) -> str:
    """Returns the line that best says why a program failed. The last lines are often those of its supervisor."""
    filled = [line.strip() for line in reversed(lines) if line.strip()]
    complaint = next((line for line in filled if COMPLAINT.search(line)), next(iter(filled), ""))
    return exception(lines) or complaint[:LONGEST]


def traceback(lines: Sequence[str]) -> str:
    """Returns the lines around the last error: Python prints its frames before the message, others after it."""
    error = last_error(lines)
    at = max((number for number, line in enumerate(lines) if error and error in line), default=0)
    starts = [number for number, line in enumerate(lines[:at]) if line.endswith(TRACEBACK)]
    return "\n".join(lines[starts[-1] : at + 1][-SHOWN:] if starts else lines[at : at + SHOWN])


def failed_step(app: App, who: str, how: str, lines: Sequence[str]) -> Fact:
    """Returns the fact for a step that has failed. `how` is like `ended with status 1`."""
    error = last_error(lines)
    text, detail = f"{who} {how}: {error or 'it printed nothing'}", last_lines(lines)
    fact = Fact("step", f"{who}: {error}", text, detail="" if detail.strip() == error else detail)
    return fact.advised(advice_for(app, error))


def failed_collect(app: App, error: UserError, lines: Sequence[str]) -> Fact:
    """Returns the fact for an error of `collect`. `lines` are what the command has printed."""
    if not error.problem.startswith("failed"):
        # The command has not failed, but its result is refused.
        return Fact("step", f"collect: {error.problem}", f"collect: {error.problem}", error.hint, last_lines(lines))
    fact = failed_step(app, "collect", "failed", lines)
    return replace(fact, fix=error.hint) if fact.fix == LOOK else fact


def last_lines(lines: Sequence[str]) -> str:
    """Returns the end of a failed step's output. If the error is further up, the lines around it come first."""
    filled = [line[:LONGEST] for line in lines if line.strip()]
    if any(last_error(filled) in line for line in filled[-SHOWN:]) or not filled:
        return "\n".join(filled[-SHOWN:])
    return "\n".join((traceback(filled[:-AFTER]), "…", *filled[-AFTER:]))


def advice_for(app: App, error: str) -> Advice:
    """Returns the line that an error message calls for, or else where to look."""
    if re.search(r'relation ".*" does not exist|no such table', error):
        return Advice("let migrate create the tables" + ("" if app.migrate else ': migrate = "…"'))
    if match := re.search(r'(?:create extension|extension) "([\w-]+)"', error):
        cure = Cure("database.extensions", (*app.database.extensions, match[1]))
        return line_advice(cure, f" in [apps.{app.spec_name}.database]")
    if match := re.search(r"No module named '([\w.]+)'", error):
        return Advice(f"add the package that has {match[1]} to the app's requirements")
    if advice := library_advice(app, error):
        return advice
    if "unsupported locale setting" in error and not app.image:
        return line_advice(Cure("packages", (*app.packages, "locales-all")))
    if re.search(r"SSL is not enabled on the server|server does not support SSL", error):
        return Advice(f'turn TLS to the database off, as with PGSSLMODE = "disable" in [apps.{app.spec_name}.env]')
    if "readonly database" in error:
        return Advice("use PostgreSQL: the app gets its address in DATABASE_URL")
    names = VARIABLE.findall(error)
    if made_up := next((name for name in names if name in app.secrets), None):
        return Advice(f"its value is made up; to choose one: colonnade secrets set -e lab {made_up}")
    if names and UNSET.search(error):
        return Advice(f'{names[0]} = "…" in [apps.{app.spec_name}.env]')
    return Advice(LOOK)


def failed_round(apps: Sequence[App], error: UserError) -> tuple[str, Fact]:
    """Returns the fact for an error of the spec or of a build, and the name of its app if the fact has a cure."""
    text = f"{error.where}: {error.problem}" if error.where else error.problem
    fact = Fact("step", text, text, error.hint or "correct it", last_lines(error.detail.splitlines()))
    cure = python_cure(error)
    python_apps = [app for app in apps if not app.image]
    # An error names a key of its app, or the file with the app's requirements.
    named = [app for app in python_apps if error.where.startswith((f"apps.{app.spec_name}.", f"{app.path}/"))]
    meant = named or python_apps
    if cure and len(meant) == 1:
        return meant[0].spec_name, replace(fact, cures=(cure,))
    return "", fact


def python_cure(error: UserError) -> Cure | None:
    """Returns the version of Python that the error of a build advises."""
    version = re.search(r'^set python = "(3\.\d+)"', error.hint)
    return Cure("python", version[1]) if version else None
