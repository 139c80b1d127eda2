"""Rails: its start, its key, its folders and its databases. The further databases become schemas of the app's."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import yaml

from colonnade.init import questions
from colonnade.init.declarations import (
    Command,
    Declaration,
    Doubt,
    Key,
    Unused,
    Variable,
    Volume,
    commands_in,
    value_of,
    variables_in,
    web_command,
)
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import stage_values
from colonnade.init.project.documents import as_table
from colonnade.init.stacks.folder import Folder

OF_RAILS = ("cache", "queue", "cable")
"""The databases that Rails itself adds. A database of another name may belong to another app."""
CONNECTIONS = 120
"""Each database has its own pool. Three idle servers hold 45 connections, and a deploy runs two releases."""
DATABASES = "config/database.yml"
ADAPTER = re.compile(r"""adapter:\s*(?:<%.*?(?:,|\|\|)\s*["'])?(\w+)""")
"""Also matches the default of a variable, as in `<%= ENV.fetch("ADAPTER", "postgresql") %>`."""


def read_rails(folder: Folder, deployment: Deployment, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields what Rails fixes, if the folder has a Rails app."""
    gems = re.findall(r"""(?m)^\s*gem\s+["']([\w-]+)""", folder.text("Gemfile"))
    if not ({"rails", "railties"} & set(gems) or folder.text(DATABASES)):
        return
    file = "Gemfile" if gems else DATABASES
    if not web_command(declared) and value_of(declared, "entrypoint") is None:
        # The entry point of `rails new` migrates at each start.
        yield folder.default("setting", "entrypoint", "", file)
        yield folder.default("process", "command", "./bin/rails server --binding 0.0.0.0", file)
    yield folder.default("build step", "migrate", "./bin/rails db:migrate", file)
    yield from _read_variables(folder, deployment, declared, file)
    yield Key("volume", "log and tmp", folder.source(file), "writable", ["log", "tmp"])
    if route := re.search(r"""get\s+["']/?([\w/-]+)["'].*rails/health#show""", folder.text("config/routes.rb")):
        yield folder.default("setting", "health", f"/{route[1]}", "config/routes.rb")
    parts = folder.text("config/application.rb")
    has_storage = "action_controller/railtie" not in parts or "active_storage" in parts
    if has_storage and re.search(r"service:\s*Disk", folder.text("config/storage.yml")):
        yield Volume("storage", folder.source("config/storage.yml"))
    runs_jobs = any(re.search("solid_queue|jobs", command.text) for command in commands_in(declared))
    if "solid_queue" in gems and not runs_jobs and "SOLID_QUEUE_IN_PUMA" not in variables_in(declared):
        yield Command("solid_queue", folder.source(file), "./bin/jobs")
    yield from _read_databases(folder)


def _read_variables(
    folder: Folder, deployment: Deployment, declared: Sequence[Declaration], file: str
) -> Iterator[Declaration]:
    if deployment.dockerfile and stage_values(deployment.stage()).get("RAILS_ENV") != "production":
        yield folder.default("variable", "env.RAILS_ENV", "production", file)
    if "RAILS_SERVE_STATIC_FILES" in folder.text(production := "config/environments/production.rb"):
        yield folder.default("variable", "env.RAILS_SERVE_STATIC_FILES", "true", production)
    has_credentials = any(folder.text(f"config/credentials{name}.yml.enc") for name in ("", "/production"))
    if has_credentials and "SECRET_KEY_BASE" not in variables_in(declared):
        yield Variable("RAILS_MASTER_KEY", folder.source("config/credentials.yml.enc"), is_confidential=True)
    yield Variable("SECRET_KEY_BASE", folder.source(file), site_value="${SECRET_KEY}")


def _read_databases(folder: Folder) -> Iterator[Declaration]:
    """Yields the kind of the app's database, and NAME_DATABASE_URL for each further entry of database.yml."""
    text = "".join(folder.text(f"{DATABASES}{suffix}") for suffix in ("", ".sample", ".example"))
    source = folder.source(DATABASES)
    adapters = ADAPTER.findall(text.partition("production:")[2]) or ADAPTER.findall(text)
    if postgres := next((adapter for adapter in adapters if adapter.startswith("post")), None):
        yield Unused("database", postgres, source, "replaced by the site's PostgreSQL")
    elif adapters:
        is_file = "sqlite" in adapters[-1]
        question = questions.database_in_file("NAME", is_folder=False) if is_file else questions.SERVICE
        yield Doubt("database", adapters[-1], source, question)
    for name, database in _production(text).items():
        if name != "primary" and str(as_table(database).get("adapter")).startswith("post"):
            yield from _read_further(name, as_table(database), source, bool(folder.text("db/structure.sql")))


def _read_further(name: str, database: dict[str, object], source: str, has_sql_schema: bool) -> Iterator[Declaration]:
    """Yields the variable that Rails reads for an entry of database.yml. DATABASE_URL sets only `primary`."""
    variable, url = f"{name.upper()}_DATABASE_URL", f"${{DATABASE_URL}}?schema_search_path={name}"
    if "url" in database:
        yield Unused("database", name, source, "it has its own url")
    elif database.get("replica") and name in ("primary_replica", "replica"):
        yield Key("database", name, source, f"env.{variable}", "${DATABASE_REPLICA_URL}")
    # structure.sql names the schema public.
    elif name not in OF_RAILS or has_sql_schema:
        yield Doubt("database", name, source, questions.further_database(variable, url))
    else:
        yield Key("database", name, source, "database.schemas", [name])
        yield Key("variable", variable, source, f"env.{variable}", url)
        yield Key("setting", f"pool {name}", source, "database.connections", CONNECTIONS)


def _production(text: str) -> dict[str, object]:
    """Returns the section `production`, with a word in place of each piece of Ruby."""
    plain = re.sub(r"(?s)<%(=?).*?%>", lambda code: "computed" if code[1] else "", text)
    try:
        return as_table(as_table(yaml.safe_load(plain)).get("production"))
    except (yaml.YAMLError, RecursionError, ValueError):
        return {}
