"""What becomes of each variable: a value of the site, a secret, a copy, or a question."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from colonnade.components.app.api import REFERENCES, SET
from colonnade.components.nftables.api import NftablesOptions
from colonnade.design.mail_ports import mail_port
from colonnade.init import questions
from colonnade.init.account import Entry
from colonnade.init.foreign_values import LOSES_TASKS, REMAP_SIGTERM, foreign_host, is_example
from colonnade.init.found_app import FoundApp
from colonnade.init.interpolation import Unresolved
from colonnade.init.settings_modules import SETTINGS
from colonnade.init.site_values import (
    DEBUG,
    HOST,
    LOCAL,
    OFF,
    SECOND_DATABASE,
    by_name,
    by_url,
    is_external,
    other_databases,
    own_prefixes,
    part_of,
)
from colonnade.init.sources import DEVELOPERS
from colonnade.init.variables import WITH_PASSWORD, Variable, is_secret
from colonnade.init.volumes import ask_about_sqlite
from colonnade.spec.user_text import CURLY_QUOTES

SITE_SERVICES = {"postgres": "DATABASE", "cache": "VALKEY"}
EXTERNAL = "external"
ADDRESS_NAME = re.compile(r"HOST|SERVER|ADDR|ENDPOINT|UR[LI]|_IP$")
OTHER_DATABASE = re.compile(r"(?:jdbc:)?(?:mysql|mariadb|mongodb|sqlserver|mssql)[\w+]*://")
WITHOUT_TLS = re.compile(
    r"(?i)(?!\w*(MAIL|SMTP|DB|DATABASE|REDIS))(\w+_)?"
    r"((NO|DISABLE)_(SSL|HTTPS)=(true|1)|((FORCE|ASSUME|USE)_SSL|(?<!NO_)(?<!DISABLE_)HTTPS(_ENABLED)?)=(false|0)"
    r"|(COOKIES?_SECURE|SECURE_COOKIES?)=(false|0)|(PROTOCOL|SCHEME)=http|\w*PROXY\w*=(false|0))"
)
UNGUARDED = re.compile(
    r"(?i)(?!\w*(DISABLE|NO)_(DUMMY|FAKE|MOCK|DEV|DEMO))(\w+_)?"
    r"((DUMMY|FAKE|MOCK|DEV|DEMO|AUTO)_(LOGIN|AUTH)|(DISABLE|SKIP|NO|BYPASS)_(AUTH|AUTHENTICATION|CSRF)"
    r"|AUTH_(DISABLED|BYPASS))(_ENABLED)?=(true|1|yes|on)"
)
"""Switches for demos and tests that turn the login off."""
NAMES_ADMIN = re.compile(r"(ADMIN(S|_USER\w*|_EMAILS?|_NAMES?)|SUPERUSER\w*)$")
PASTED = re.compile(rf"^[{CURLY_QUOTES}]|[\u00a0\u200b]")
NOT_SET = "the spec does not set it"


def add_variables(app: FoundApp, root: Path, variables: Sequence[Variable]) -> None:
    """Adds the variables of one file, or of the app's source. A variable that the spec has already keeps its value."""
    variables = [_without_file(app, variable) for variable in variables]
    entry_point = app.keys.get("wsgi") or app.keys.get("asgi") or ""
    project_names = (root.name, re.split(r"[.:]", entry_point)[0])
    prefixes = own_prefixes(project_names, (variable.name for variable in variables))
    connections = _connections(app, variables, prefixes)
    doubtful = other_databases([variable.name for variable in variables], prefixes)
    asked, secrets = {entry.name for entry in app.account.questions}, set(app.secrets)
    for variable in variables:
        entry = app.account.declare("variable", variable.name, variable.source)
        if variable.name.startswith(app.compiled_prefixes):
            _add_compiled(app, entry, variable)
        elif variable.name in secrets:
            entry.use("secrets")
        elif variable.name in asked:
            entry.leave_out("another file declares it too, and that entry is open")
        elif app.env.get(variable.name):
            _keep_value(app, entry, variable)
        elif variable.name in doubtful and not variable.required:
            entry.leave_out("it may name a second database")
        else:
            _decide(app, entry, variable, prefixes, connections)
        secrets.update(app.secrets[-1:])
        if not variable.is_example:
            open_mail_port(app, variable.name, variable.value or "", variable.source)


def set_variables(app: FoundApp, root: Path, values: Mapping[str, str], source: str) -> None:
    """Adds the variables that a shell sets for a command. They replace the values of other files."""
    for name in values.keys() - {SETTINGS}:
        if "${" not in app.env.get(name, ""):
            app.env.pop(name, None)
            for entry in app.account.entries:
                if (entry.kind, entry.name) == ("variable", name) and name not in app.secrets:
                    entry.leave_out(f"{source} sets it")
    add_variables(app, root, [Variable(name, source, value) for name, value in values.items()])


def add_build_argument(app: FoundApp, argument: Variable) -> None:
    """Adds an argument of the image's build, unless its value is computed, secret or names a host."""
    entry = app.account.declare("build step", f"ARG {argument.name}", argument.source)
    key = f"build_args.{argument.name}"
    value = argument.value or ""
    if value and is_secret(argument.name, value):
        entry.leave_out("it is secret, so the Dockerfile's default counts")
    elif isinstance(value, Unresolved):
        entry.ask(questions.invalid(key, "its value is computed", questions.Risk.FAILURE))
    elif host := foreign_host(argument.name, value):
        entry.ask(questions.other_host_in_build(key, host, value), lambda: app.put(entry, key, value))
    else:
        app.put(entry, key, value)


def _add_compiled(app: FoundApp, entry: Entry, variable: Variable) -> None:
    """Gives a variable of the bundler to the build. Every visitor can read its value, so its name hides no secret."""
    name, value, key = variable.name, variable.value or "", f"build_args.{variable.name}"
    if name in app.compiled_names:
        entry.leave_out("another file declares it too, and counts first")
        return
    app.compiled_names.append(name)
    is_hidden = variable.is_confidential or WITH_PASSWORD.search(value)
    is_for_development = variable.is_example or is_example(value) or LOCAL.search(value)
    if variable.value is None or isinstance(value, Unresolved) or is_hidden or is_for_development:
        entry.ask(questions.no_build_value(name))
    elif host := foreign_host(name, value):
        entry.ask(questions.other_host_in_build(key, host, value), lambda: app.put(entry, key, value))
    else:
        app.put(entry, key, value)


def ask_about_dyno(app: FoundApp, source: str) -> None:
    """Asks about the variable by which a project for Heroku tells production from a developer's computer."""
    entry = app.account.declare("setting", "DYNO", source)
    entry.ask(questions.DYNO, lambda: app.put(entry, "env.DYNO", "web.1"))


def _without_file(app: FoundApp, variable: Variable) -> Variable:
    """Turns NAME_FILE into NAME: by convention it names the file of a secret that NAME can hold as well."""
    if not (variable.name.endswith("_FILE") and (variable.value or "").startswith("/run/secrets/")):
        return variable
    name = variable.name.removesuffix("_FILE")
    app.remarks.append(f"secrets are variables on the site, so the spec has {name} instead of {variable.name}")
    return Variable(name, variable.source, is_confidential=True)


def open_mail_port(app: FoundApp, name: str, value: str, source: str) -> None:
    """Adds the mail port that the variable names to the outgoing ports, unless it is open by default."""
    number, default = mail_port(name, value), NftablesOptions().egress
    if number and (port := f"{number}/tcp") not in default:
        app.egress = list(dict.fromkeys((*default, *app.egress, port)))
        app.account.declare("port", f"{port} for mail", source).use("firewall.egress")


def _keep_value(app: FoundApp, entry: Entry, variable: Variable) -> None:
    """Settles a variable that `app.env` has already: keeps that value, or replaces it with a required one."""
    present = app.env[variable.name]
    is_declared = (
        variable.name == SETTINGS and variable.required and not (variable.is_example or variable.is_confidential)
    )
    if is_declared and variable.value and variable.value.rpartition(".")[2] not in DEVELOPERS:
        app.declared_settings = app.declared_settings or variable.value
    if variable.is_confidential:
        entry.use(f"env.{variable.name}")
    elif variable.name == SETTINGS and any(f"from {variable.value} import *" in text for text in app.files.values()):
        entry.leave_out(f"{present} imports that module")
    elif variable.required and variable.value and "${" not in present and not DEBUG.fullmatch(variable.name):
        app.put(entry, f"env.{variable.name}", variable.value)
    else:
        entry.use(f"env.{variable.name}")


def _role(app: FoundApp, variable: Variable, prefixes: Collection[str]) -> str | None:
    """Returns the role of the service that a variable points to."""
    value = variable.value or ""
    match = HOST.fullmatch(value)
    if not match or not (match[2] or "://" in value or ADDRESS_NAME.search(variable.name.upper())):
        return None
    is_of_service = by_url(value) or re.search("DATABASE|REDIS|VALKEY", by_name(variable.name, None, prefixes) or "")
    if match[1] not in app.hosts and is_of_service and is_external(variable.name, match[1], prefixes):
        return EXTERNAL
    return app.hosts.get(match[1])


def _connections(app: FoundApp, variables: Sequence[Variable], prefixes: Collection[str]) -> dict[str, str]:
    """Returns the role of the service that each group of variables, such as `DB_*`, connects to."""
    roles = ((part_of(variable.name), _role(app, variable, prefixes)) for variable in variables)
    return {
        prefix.removesuffix("URL"): role
        for (prefix, part), role in roles
        if role and (part == "HOST" or (role == EXTERNAL and prefix.endswith("URL")))
    }


def _decide(
    app: FoundApp, entry: Entry, variable: Variable, prefixes: Collection[str], connections: Mapping[str, str]
) -> None:
    """Settles a variable: copies its value, gives it the site's value, leaves it open or out, or asks about it."""
    name, value = variable.name, variable.value or ""
    prefix, part = part_of(name)
    role = _role(app, variable, prefixes) or (connections.get(prefix) if part else None)
    site_value = by_url(value) or _connection_part(role, part, value)
    if role == EXTERNAL:
        _copy(app, entry, variable)

    elif SECOND_DATABASE.match(name.upper()):
        _ask_about_second(app, entry, variable)
    elif DEBUG.fullmatch(name) and not variable.required and value not in OFF:
        entry.leave_out("it is off by default")
    elif site_value is None and variable.required and _is_left_out(app, variable, role, prefixes):
        _leave_open(app, entry, variable)
    elif site_value := site_value or by_name(name, variable.value, prefixes):
        _use_site_value(app, entry, variable, site_value)
    else:
        _copy(app, entry, variable)


def _ask_about_second(app: FoundApp, entry: Entry, variable: Variable) -> None:
    """Asks about a variable of a second database, or leave it out.

    With the site's values, tests or an import would write to the production database.
    """
    if variable.required:
        _leave_open(app, entry, variable)
    else:
        entry.leave_out("it names another database than the app's own")


def _copy(app: FoundApp, entry: Entry, variable: Variable) -> None:
    """Accounts for a variable for which the site has no value."""
    name, value = variable.name, variable.value or ""
    literal = value.replace("${", "$${")
    if name in SET or name in ("PORT", "HOME", "PATH"):
        entry.leave_out("the site sets it")
    elif name == REMAP_SIGTERM:
        entry.leave_out(LOSES_TASKS)
    elif "FLOWER_" in name and not app.image:
        entry.leave_out("it is for Flower, which the site does not start")
    elif variable.switch == name or (variable.value == "" and name in app.optional and is_secret(name, "")):
        entry.leave_out(NOT_SET)
    elif variable.switch and variable.required:
        entry.leave_out(f"it is read only if {variable.switch} is on")
    elif not variable.required and not (variable.is_example and value == app.uploads):
        _review_default(entry, variable)
    elif variable.is_confidential or (is_secret(name, value) and variable.value != ""):
        app.env.pop(name, None)
        app.secrets.append(name)
        entry.use("secrets")
    elif variable.value is None or isinstance(value, Unresolved):
        _leave_open(app, entry, variable)
    elif re.search(r"^sqlite|\.(sqlite3?|db)$", value):
        ask_about_sqlite(entry, value)
    elif LOCAL.search(value):
        _leave_open(app, entry, variable)
    elif _means_development(name, value):
        entry.ask(questions.no_value(name, "production"))
    elif UNGUARDED.fullmatch(f"{name}={value}"):
        entry.ask(questions.unguarded(name, value), lambda: app.put(entry, f"env.{name}", value))
    elif is_example(value):
        _leave_open(app, entry, variable)
    elif host := foreign_host(name, value):
        app.unset.append(name)
        entry.ask(questions.other_host(f"env.{name}", host, literal), lambda: app.put(entry, f"env.{name}", literal))
    else:
        app.env[name] = literal

        entry.use(f"env.{name}")
        if _is_doubtful(name, value):
            entry.ask(questions.copied(name))


def _means_development(name: str, value: str) -> bool:
    return bool(re.search(r"(^|_)(ENV|ENVIRONMENT)$", name)) and value.lower() in (
        "development",
        "dev",
        "local",
        "test",
    )


def _review_default(entry: Entry, variable: Variable) -> None:
    """Leaves a variable at its default, and asks if that default is for a developer's computer."""
    name, value = variable.name, "" if variable.is_example or variable.switch else variable.value or ""
    if value.startswith(("http://", "https://")) and LOCAL.search(value):
        entry.ask(questions.local_default(name))
    elif _means_development(name, value):
        entry.ask(questions.no_value(name, "production"))
    else:
        entry.leave_out(NOT_SET)


def _is_doubtful(name: str, value: str) -> bool:
    """Returns whether a copied value is an empty secret, names an admin, or is not for production."""
    if not value:
        return is_secret(name, value)
    is_other_environment = re.search(r"(^|_)(ENV|ENVIRONMENT)$", name) and not value.lower().startswith("prod")
    is_personal = PASTED.search(value) or NAMES_ADMIN.search(name)
    return bool(is_other_environment or is_personal or WITHOUT_TLS.fullmatch(f"{name}={value}"))


def _connection_part(role: str | None, part: str, value: str) -> str | None:
    """Returns the reference that stands for this part of a connection to a service of the site, or None."""
    service = SITE_SERVICES.get(role or "")
    if service and re.fullmatch(r"[\w.-]+:\d+", value) and part != "PASSWORD":
        return f"${{{service}_HOST}}:${{{service}_PORT}}"
    return f"${{{service}_{part}}}" if f"{service}_{part}" in REFERENCES else None


def _is_left_out(app: FoundApp, variable: Variable, role: str | None, prefixes: Collection[str]) -> bool:
    """Returns whether the variable points to a service that the site does not replace."""
    is_of_database = "DATABASE" in (by_name(variable.name, None, prefixes) or "")
    if is_of_database and app.framework == "Django":
        return False  # Its settings for the site replace DATABASES.
    if role:
        return role not in SITE_SERVICES or part_of(variable.name)[1] != "NAME"
    roles = set(app.hosts.values())
    has_other_database = "database" in roles and "postgres" not in roles
    return bool(OTHER_DATABASE.match(variable.value or "")) or (is_of_database and has_other_database)


def _use_site_value(app: FoundApp, entry: Entry, variable: Variable, site_value: str) -> None:
    """Sets the variable to the site's value, unless the site sets it anyway or the value is unresolved."""
    if site_value == f"${{{variable.name}}}" and variable.name in SET:
        entry.leave_out("the site sets it")
    elif isinstance(site_value, Unresolved):
        _leave_open(app, entry, variable)
    else:
        app.env[variable.name] = f'["{site_value}"]' if variable.is_json else site_value
        entry.use(f"env.{variable.name}")


def _leave_open(app: FoundApp, entry: Entry, variable: Variable) -> None:
    """Asks for a variable's value. The spec does not set it, so an app that needs it stops with its name."""
    if is_secret(variable.name, variable.value) and variable.name not in SET:
        entry.ask(questions.no_secret(variable.name, app.secrets))
    else:
        app.env.pop(variable.name, None)
        app.unset.append(variable.name)
        entry.ask(questions.no_value(variable.name))
