"""Every question of `init`: the point, a question for yes or no, and a line to paste.

`{name}` stands for the entries that have the question. CONTRIBUTING.md says when a question may be added.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from enum import IntEnum

LONGEST_COMMAND = 50
"""Characters of a command in a question's text. The line to paste has the whole command."""
FIRST_USER = "it has a login, and no stranger can become its first user or admin"
"""What every spec assumes. Neither reading nor running the app shows it."""
NEXT_RECIPE = "docs/recipes/frameworks/nextjs.md"


class Risk(IntEnum):
    """What a wrong answer costs, the worst first."""

    DATA_LOSS = 1
    DESTRUCTIVE = 2
    EXPOSURE = 3
    MISMATCH = 4
    """The site would run something else than the project declares, and nothing would fail."""
    FAILURE = 5
    REVIEW = 6

    @property
    def label(self) -> str:
        return self.name.lower().replace("_", " ")


@dataclass(frozen=True, slots=True)
class Question:
    risk: Risk
    text: str
    """The question, which ends with the table or the file that takes the line."""
    line: str


def toml_key(name: str) -> str:
    return name if re.fullmatch(r"[\w-]+", name, re.ASCII) else json.dumps(name)


def _for_key(risk: Risk, text: str, key: str, value: object) -> Question:
    """Returns a question whose line sets a key of the app, such as `port` or `env.DEBUG`."""
    table, _, name = key.partition(".") if "." in key else ("", "", key)
    name = toml_key(name)
    if table == "jobs":
        line = f'{name} = {{ command = {json.dumps(value)}, at = "minutely" }}'
    else:
        line = f"{name} = {json.dumps(value)}"
    return Question(risk, f"{text} in [{f'apps.web.{table}'.rstrip('.')}]", line)


def _short(command: str) -> str:
    return f"`{command[:LONGEST_COMMAND]}{'…' if command[LONGEST_COMMAND:] else ''}`"


def lost_files(folder: str) -> Question:
    text = "files in {name} are lost. Can the app do without them? If not, and none is SQLite, set"
    return _for_key(Risk.DATA_LOSS, text, "uploads", folder)


def files_beside_uploads(variable: str, folder: str) -> Question:
    text = "files in {name} are lost. Can the app do without them? If not, move them below uploads, as"
    return _for_key(Risk.DATA_LOSS, text, f"env.{variable}", folder)


def files_beside_public_uploads(variable: str) -> Question:
    text = "files in {name} are lost. Can the app do without them? If not, set uploads.public, and a folder beside it"
    return _for_key(Risk.DATA_LOSS, text, f"env.{variable}", "FOLDER")


def folder_as_uploads(folder: str) -> Question:
    text = "files in {name} are lost. Keep them as uploads, which must hold no SQLite? Then set"
    return _for_key(Risk.DATA_LOSS, text, "uploads", folder)


def database_in_file(variable: str, *, is_folder: bool) -> Question:
    """Returns the question about a database that is kept in a file."""
    others = ", and no other files kept there" if is_folder else ""
    text = f"the database {{name}} loses changes on several servers. Is PostgreSQL used{others}? If not, set"
    return _for_key(Risk.DATA_LOSS, text, f"env.{variable}", "${DATABASE_URL}")


NO_MEDIA_ROOT = Question(
    Risk.DATA_LOSS,
    'files of models are lost without {name}. Are they kept elsewhere? If not, set uploads = "media", '
    "and in colonnade_settings.py",
    'MEDIA_ROOT = Path(__file__).parent / "media"',
)


def destructive_command(key: str, command: str) -> Question:
    """Returns the question whether a command that may delete data is to run in production."""
    when = "at each deploy" if key == "migrate" else "again and again"
    text = f"data may be deleted by {{name}}: {_short(command)}. Run it in production {when}? Then set"
    return _for_key(Risk.DESTRUCTIVE, text, key, command)


def destructive_start(step: str, key: str, value: str) -> Question:
    text = f"data may be deleted by {{name}}: each worker runs {_short(step)}. Is that safe? If not, set"
    return _for_key(Risk.DESTRUCTIVE, text, key, value)


def public_uploads(folder: str, url: str) -> Question:
    text = "uploads may be private, so {name} is not served. May everybody read them? Then set in [apps.web]"
    return Question(Risk.EXPOSURE, text, f"uploads = {{ path = {json.dumps(folder)}, url = {json.dumps(url)} }}")


def unguarded(variable: str, value: str) -> Question:
    text = "everybody may get in with {name}, so it is left out. Should the site have it? Then set"
    return _for_key(Risk.EXPOSURE, text, f"env.{variable}", value)


def other_host(key: str, host: str, value: str) -> Question:
    text = f"{{name}} sends links or data to {host}. Is that host right, rather than the site's ${{DOMAIN}}? Then set"
    return _for_key(Risk.EXPOSURE, text, key, value)


def other_host_in_build(key: str, host: str, value: str) -> Question:
    """Returns the same question for `build_args`, whose values cannot refer to ${DOMAIN}."""
    text = f"{{name}} sends links or data to {host}. Is that host right for this site? Then set"
    return _for_key(Risk.EXPOSURE, text, key, value)


def public_password(variable: str, secrets: list[str]) -> Question:
    text = "the image publishes the value of {name}. Is that harmless? If not, set"
    return _for_key(Risk.EXPOSURE, text, "secrets", [*secrets, variable])


SETTINGS_CLASS = Question(
    Risk.EXPOSURE,
    "{name} overwrites the site's SECRET_KEY and DEBUG. Does your class read them from variables? If not, add to it",
    'SECRET_KEY, DEBUG = os.environ["SECRET_KEY"], False',
)


def other_start(declared: str) -> Question:
    text = f"{{name}} runs {_short(declared)}, which is for development. Is the spec's start right? If not, replace it"
    return _for_key(Risk.MISMATCH, text, "command", "COMMAND")


def lacks(key: str, needed: str) -> Question:
    """Returns the question about a command that the spec has as it is declared, and that cannot work so."""
    text = f"{{name}} needs {needed}, which a release may lack. Does the command work without? If not, change it"
    return _for_key(Risk.MISMATCH, text, key, "COMMAND")


BACKGROUND_STEP = _for_key(
    Risk.MISMATCH,
    "a step of {name} ends with `&`, so it may be stopped halfway. Is that harmless? If not, write `&&` there",
    "migrate",
    "COMMAND",
)


def settings_of_worker(module: str) -> Question:
    text = "Celery runs without {name}. Can it do without? If not, add below the import in colonnade_settings.py"
    return Question(Risk.MISMATCH, text, f"from {module} import *")


PROFILE_NOT_RUN = _for_key(
    Risk.MISMATCH,
    "the site does not run {name}. Can the app do without it? If not, set its variables",
    "env.NAME",
    "VALUE",
)
DYNO = _for_key(
    Risk.MISMATCH,
    "the app may run as in development without {name}. Should it run as on Heroku? Then set",
    "env.DYNO",
    "web.1",
)


CONFIG_VARS = Question(
    Risk.FAILURE,
    "no file has your host's {name}. Does the app run there? Then import them first, and move switches to env",
    "heroku config --json | colonnade secrets import -",
)


def local_address(variable: str) -> Question:
    text = "{name} leads to localhost. Is it the site's own address? Then set"
    return _for_key(Risk.FAILURE, text, f"env.{variable}", "https://${DOMAIN}")


def of_worker_alone(variable: str) -> Question:
    text = "processes get the web service's variables, and not {name}. Does it suit both? Then set"
    return _for_key(Risk.FAILURE, text, f"env.{variable}", "VALUE")


def migrations(command: str) -> Question:
    text = "does the app have database {name}? Then name their command"
    return _for_key(Risk.FAILURE, text, "migrate", command)


def further_database(variable: str, url: str) -> Question:
    text = "the site lacks the database {name}. Can it be a schema? Then add it to database.schemas, and set"
    return _for_key(Risk.FAILURE, text, f"env.{variable}", url)


def no_value(variable: str, value: str = "VALUE") -> Question:
    text = "the site has no value for {name}. Does the app need one? Then set"
    return _for_key(Risk.FAILURE, text, f"env.{variable}", value)


def no_build_value(variable: str) -> Question:
    text = "the build has no value for {name}, and cannot keep it secret. Does the app need one? Then set"
    return _for_key(Risk.FAILURE, text, f"build_args.{variable}", "VALUE")


def make_secret(secret: str) -> Question:
    text = "{name} need one key for all builds. Is the secret still unset? Then run this, and again with -e lab"
    return Question(Risk.FAILURE, text, f"openssl rand -hex 32 | colonnade secrets set {secret}")


def actions_key(secret: str) -> Question:
    text = f"{{name}} fail in open tabs after a deploy. Does the app have any? Then follow {NEXT_RECIPE}, and set"
    return _for_key(Risk.FAILURE, text, "build_secrets", [secret])


def hashed_files(folder: str) -> Question:
    text = "open tabs lose the files of {name} at a deploy. Are they below one URL? Then set it as static_url, and set"
    return _for_key(Risk.FAILURE, text, "static", folder)


CACHE_IN_WORKER = Question(
    Risk.FAILURE,
    f"each worker has its own {{name}}, so visitors see old data. Does the app revalidate? Then follow {NEXT_RECIPE}",
    "cacheHandler: `${process.cwd()}/valkey-cache/pages.mjs`,",
)
OTHER_ADAPTER = Question(
    Risk.FAILURE,
    "{name} builds no server for the site. Can you install adapter-node? Then import that adapter instead",
    'import adapter from "@sveltejs/adapter-node";',
)


def no_secret(variable: str, secrets: list[str], risk: Risk = Risk.FAILURE) -> Question:
    text = "the site has no secret {name}. Does the app need it? Then set"
    return _for_key(risk, text, "secrets", [*secrets, variable])


def not_started(key: str, command: str) -> Question:
    text = "the site does not start {name}. Does the app need it? Then set"
    return _for_key(Risk.FAILURE, text, key, command)


PROGRAMS_NOT_RUN = _for_key(
    Risk.FAILURE,
    "the site does not start the programs of {name}. Does the app need them? Then set each",
    "processes.worker",
    "COMMAND",
)


def not_scheduled(command: str) -> Question:
    text = "the site does not run the jobs of {name}. Does the app need them? Then set each in [apps.web.jobs]"
    return Question(Risk.FAILURE, text, f'nightly = {{ command = {json.dumps(command)}, at = "*-*-* 03:00" }}')


def settings(module: str) -> Question:
    text = f"{{name}} may not be for production. Is {module} right? If not, change the import in colonnade_settings.py"
    return Question(Risk.FAILURE, text, f"from {module.rpartition('.')[0] or 'settings'}.production import *")


def factory(key: str) -> Question:
    text = "{name} needs arguments. Can you write a module that calls it with those for production? Then name it"
    return _for_key(Risk.FAILURE, text, key, "wsgi:app")


def other_python(version: str) -> Question:
    text = f"the app gets Python {version}, and not {{name}}. Does it run on {version}? If not, use an image"
    return _for_key(Risk.FAILURE, text, "dockerfile", "Dockerfile")


OTHER_PACKAGE = _for_key(
    Risk.FAILURE,
    "only Debian's packages are installed, and not {name}. Does Debian 13 have that program? Then add it",
    "packages",
    ["NAME"],
)


HOOK_NOT_RUN = _for_key(
    Risk.MISMATCH,
    "no deploy runs {name}. Can the app do without it? If not, put each step into build, migrate or collect",
    "build",
    "COMMAND",
)


SERVICE = Question(
    Risk.FAILURE,
    "the site lacks the service {name}. Does the app need it? Then run it elsewhere, and open its port in [firewall]",
    'egress = ["465/tcp", "587/tcp", "PORT/tcp"]',
)


MYSQL = Question(
    Risk.FAILURE,
    "PostgreSQL replaces {name}. Does the app have a driver for it? If not, run MySQL elsewhere, and set in [firewall]",
    'egress = ["465/tcp", "587/tcp", "3306/tcp"]',
)
SETTINGS_IGNORED = Question(
    Risk.FAILURE,
    "workers ignore colonnade_settings.py, because {name} is overwritten. Can you replace that line? Then write there",
    'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "colonnade_settings")',
)
MIGRATES_AT_START = _for_key(
    Risk.FAILURE, "each worker runs the {name}. Can that step run once instead? Then move it", "migrate", "COMMAND"
)
FILE_OF_VARIABLES = _for_key(
    Risk.FAILURE, "the variables in {name} are not read. Does the app need them? Then set each", "env.NAME", "VALUE"
)
ENTRY_POINT = _for_key(
    Risk.FAILURE, "{name} may ignore the spec's commands. Does it run its arguments? If not, set", "entrypoint", ""
)
OTHER_IMAGE = _for_key(
    Risk.FAILURE,
    "the image of {name} lacks your changes. Should your Dockerfile be built? Then replace image",
    "dockerfile",
    "Dockerfile",
)
IMAGE_NAME = _for_key(
    Risk.FAILURE, "the image of {name} has a variable in its name. What is the name? Set it", "image", "IMAGE:TAG"
)
