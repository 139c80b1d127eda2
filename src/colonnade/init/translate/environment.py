"""What becomes of each variable: a value of the site, a secret, a copy, or a question.

A variable gets the site's value if its own value leads to a service that the site replaces, or if a framework fixes
its meaning. Its name alone can only make it a secret or a question, or turn debugging off.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from colonnade.components.app.api import SET
from colonnade.init import questions
from colonnade.init.account import Entry
from colonnade.init.declarations import LOCAL, WITH_PASSWORD, BuildArgument, Variable, is_secret
from colonnade.init.formats.interpolation import Unresolved
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.foreign_values import (
    DEBUG,
    IN_FILE,
    LOSES_TASKS,
    OFF,
    OWN_KEY,
    PASSWORD,
    REMAP_SIGTERM,
    UNGUARDED,
    foreign_host,
    is_example,
    means_development,
)
from colonnade.init.translate.site_values import EXTERNAL, SECOND_DATABASE, SITE_SERVICES, by_url, roles_of, site_value

NOT_SET = "the spec does not set it"
SITE_SETS = "the site sets it"


def add_variables(draft: Draft, variables: Sequence[Variable], services: Mapping[str, str]) -> None:
    """Accounts for all variables. `services` are the roles of the project's services, by their host names."""
    by_name = dict[str, list[Variable]]()
    for variable in variables:
        by_name.setdefault(variable.name, []).append(variable)
    deciding = [_deciding(declarations) for declarations in by_name.values()]
    roles = roles_of(deciding, services)
    for variable in deciding:
        entry = draft.account.declare("variable", variable.name, variable.source)
        _decide(draft, entry, variable, roles.get(variable.name))
        for source in dict.fromkeys(other.source for other in by_name[variable.name] if other.source != entry.source):
            repeated = draft.account.declare("variable", variable.name, source)
            if entry.state == "used":
                repeated.use(entry.detail)
            else:
                repeated.leave_out(f"{entry.source} declares it too")


def _deciding(declarations: Sequence[Variable]) -> Variable:
    """Returns the first declaration that needs a value. Others may show the form of a URL, or the site's value."""
    first = next((variable for variable in declarations if variable.required), declarations[0])
    urls = (variable.value for variable in declarations if by_url(variable.value or ""))
    value = next(urls, None) if first.value is None and not first.is_confidential else first.value
    return replace(first, value=value, site_value=max(variable.site_value for variable in declarations))


def _decide(draft: Draft, entry: Entry, variable: Variable, role: str | None) -> None:
    """Gives a variable the site's value, asks about an address that the site lacks, or goes on to its own value."""
    name, key = variable.name, f"env.{variable.name}"
    is_declared = variable.required and not variable.is_in_image
    is_second = SECOND_DATABASE.match(name.upper())
    is_lacked = role not in (None, EXTERNAL, *SITE_SERVICES)
    value = None if is_second else site_value(variable, role)
    if key in draft.keys:
        entry.use(key)
    elif is_declared and (is_lacked or is_second):
        _leave_open(draft, entry, variable)
    elif name in SET and value in (None, f"${{{name}}}"):
        entry.leave_out(SITE_SETS)
    elif value:
        draft.put(entry, key, value)
    elif DEBUG.fullmatch(name) and (variable.value in OFF or (is_declared and variable.value is None)):
        draft.put(entry, key, OFF.get(variable.value or "", "0"))
    elif variable.is_in_image:
        _review_image(draft, entry, variable)
    elif is_second or not variable.required:
        _review_default(draft, entry, variable)
    else:
        _copy(draft, entry, variable)


def _copy(draft: Draft, entry: Entry, variable: Variable) -> None:
    """Accounts for a variable that the app needs, and for which the site has no value."""
    name, key, value = variable.name, f"env.{variable.name}", variable.value or ""
    literal = value.replace("${", "$${")
    use = partial(draft.put, entry, key, literal)
    if name in ("PORT", "HOME", "PATH"):
        entry.leave_out(SITE_SETS)
    elif name == REMAP_SIGTERM:
        entry.leave_out(LOSES_TASKS)
    elif value.startswith("/run/secrets/"):
        entry.ask(questions.no_secret(name.removesuffix("_FILE"), draft.keys.get("secrets", [])))
    elif variable.is_confidential or (is_secret(name, value) and variable.value != ""):
        draft.put(entry, "secrets", [name])
    elif IN_FILE.search(value):
        _ask_about_sqlite(entry, value)
    elif question := _question_for_development(name, value):
        entry.ask(question)
    elif variable.value is None or isinstance(value, Unresolved) or LOCAL.search(value) or is_example(value):
        _leave_open(draft, entry, variable)
    elif UNGUARDED.fullmatch(f"{name}={value}"):
        entry.ask(questions.unguarded(name, value), use)
    elif host := foreign_host(name, value):
        entry.ask(questions.other_host(key, host, literal), use)
    else:
        use()


def _question_for_development(name: str, value: str) -> questions.Question | None:
    if value.startswith(("http://", "https://")) and LOCAL.search(value):
        return questions.local_address(name)
    return questions.no_value(name, "production") if means_development(name, value) else None


def _review_default(draft: Draft, entry: Entry, variable: Variable) -> None:
    """Leaves a variable at its default, and asks if that default is for a developer's computer, or is a public key."""
    name = variable.name
    if question := _question_for_development(name, variable.value or ""):
        entry.ask(question)
    elif OWN_KEY.fullmatch(name) and "OAUTH" not in name:
        entry.ask(questions.no_secret(name, draft.keys.get("secrets", []), questions.Risk.REVIEW))
    else:
        entry.leave_out(NOT_SET)


def _review_image(draft: Draft, entry: Entry, variable: Variable) -> None:
    """Leaves a variable to the image, unless its value is a database in a file or a password."""
    name, value = variable.name, variable.value or ""
    if value.lower().startswith("sqlite"):
        _ask_about_sqlite(entry, value)
    elif value and "$" not in value and PASSWORD.search(name):
        entry.ask(questions.public_password(name, draft.keys.get("secrets", [])))
    else:
        entry.use("dockerfile")


def _ask_about_sqlite(entry: Entry, value: str) -> None:
    """Asks about a SQLite database. A variable that holds a URL can take the site's URL."""
    entry.ask(questions.database_in_file(entry.name if value.startswith("sqlite:") else "NAME", is_folder=False))


def _leave_open(draft: Draft, entry: Entry, variable: Variable) -> None:
    """Asks for a variable's value. The spec does not set it, so an app that needs it stops with its name."""
    if is_secret(variable.name, variable.value) and variable.name not in SET:
        entry.ask(questions.no_secret(variable.name, draft.keys.get("secrets", [])))
    else:
        entry.ask(questions.no_value(variable.name))


def add_build_argument(draft: Draft, argument: BuildArgument) -> None:
    """Adds an argument of the image's build, unless its value is unknown, secret or names a host."""
    variable = argument.variable
    name, value, key = variable.name, variable.value or "", f"build_args.{variable.name}"
    entry = draft.account.declare("build step", name if argument.is_compiled else f"ARG {name}", variable.source)
    # Every visitor can read a compiled value, so its name hides no secret.
    is_hidden = variable.is_confidential or WITH_PASSWORD.search(value)
    is_for_development = variable.is_example or is_example(value) or LOCAL.search(value)
    if not draft.in_image:
        entry.leave_out("the app runs without an image")
    elif not argument.is_compiled and value and is_secret(name, value):
        entry.leave_out("it is secret, so the Dockerfile's default counts")
    elif variable.value is None or isinstance(value, Unresolved) or is_hidden or is_for_development:
        entry.ask(questions.no_build_value(name))
    elif host := foreign_host(name, value):
        entry.ask(questions.other_host_in_build(key, host, value), partial(draft.put, entry, key, value))
    else:
        draft.put(entry, key, value)
