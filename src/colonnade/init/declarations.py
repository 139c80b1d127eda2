"""What readers find in a project. A reader returns these values, and only `translate` changes the spec."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from colonnade.init.questions import Question

Kind = Literal[
    "file", "service", "process", "variable", "volume", "port", "build step", "database", "extension", "setting"
]
Value = str | int | list[str]
Runs = Literal["web", "always", "once", "unknown"]
"""How the project's own deployment runs a command."""
HOST = re.compile(r"(?:[\w+:]+://(?:[^/]*@)?)?([\w.-]+)(:\d+)?(?:[/?].*)?")
"""Matches an address with its host and its port."""
LOCAL = re.compile(r"(?:^|[/@,])(?:localhost|127\.0\.0\.1|host\.docker\.internal)\b")
SECRET = re.compile(r"PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|KEY|DSN|CREDENTIAL|(?:^|_)(?:PASS|PWD|SALT)$")
WITH_PASSWORD = re.compile(r"(?i)://[^/\s]*:[^/\s]*@|[; ](password|pwd)=")
FOR_DEVELOPMENT = re.compile(
    r"(?<![a-z])(?:watch|nodemon|runserver|reload|run dev|yarn dev|pnpm dev|start:dev|bin/dev\b|fastapi dev|vite$)"
    r"(?![a-z])|\bflask( --?\w+(?:[ =][\w.:]+)?)* run\b"
    r"|(?:^|[ /])(?:console|shell|bash|sh|tinker|sleep infinity|tail -f /dev/null)$"
)
"""Matches a server that watches its files, and a command that waits for a person."""


@dataclass(frozen=True, slots=True)
class Key:
    """A value for a key of the app, such as `port` or `database.schemas`. A list adds its items to the key's list."""

    kind: Kind
    name: str
    source: str
    """The file that declares it, as in all other declarations."""
    key: str
    value: Value
    is_default: bool = False
    """Whether the value counts only if nothing else sets the key."""


@dataclass(frozen=True, slots=True)
class Unused:
    """A declaration without an effect on the site."""

    kind: Kind
    name: str
    source: str
    reason: str


@dataclass(frozen=True, slots=True)
class Doubt:
    """A declaration about which the operator must decide."""

    kind: Kind
    name: str
    source: str
    question: Question
    on_yes: tuple[str, Value] | None = None
    """The key and the value that a yes writes."""
    unless: str = ""
    """A key or a table that answers the question if the spec has it."""


@dataclass(frozen=True, slots=True)
class FileRead:
    name: str
    source: str


@dataclass(frozen=True, slots=True)
class NewFile:
    """A file that the app needs on the site, by its path from the spec's folder."""

    path: str
    text: str


@dataclass(frozen=True, slots=True)
class Note:
    text: str


@dataclass(frozen=True, slots=True)
class Variable:
    """An environment variable that the project reads or sets."""

    name: str
    source: str
    value: str | None = None
    """The value; None if the project has no value, or computes it."""
    required: bool = True
    """False if the app has a default. `value` is then that default."""
    is_confidential: bool = False
    """Whether the project keeps the value with its secrets, or in a private file."""
    is_example: bool = False
    is_in_image: bool = False
    """Whether the app's image sets the variable."""
    site_value: str = ""
    """What the variable must be on the site, if a framework fixes its meaning."""


@dataclass(frozen=True, slots=True)
class BuildArgument:
    variable: Variable
    is_compiled: bool = False
    """Whether a bundler compiles the value into scripts, which every visitor can read."""


@dataclass(frozen=True, slots=True)
class Command:
    """The web server, a migration or a background process. Each text is as the project's file has it."""

    name: str
    source: str
    text: str
    runs: Runs = "always"
    copies: str = ""
    """The number of copies in the whole site."""
    stop_signal: str = ""
    stop_time: str = ""
    script: str = ""
    """The text of the project's scripts that the command starts."""
    lacks: str = ""
    """What the command needs, and a release does not have."""

    @property
    def is_for_development(self) -> bool:
        return bool(FOR_DEVELOPMENT.search(self.text))


@dataclass(frozen=True, slots=True)
class Service:
    """A program beside the app, such as its database."""

    name: str
    source: str
    image: str
    host: str = ""
    """A second name by which the app reaches the service."""


@dataclass(frozen=True, slots=True)
class Volume:
    """A folder whose files outlive the app's container."""

    mount: str
    """`origin:folder:options` as docker takes it, or the folder alone."""
    source: str
    is_served: bool = False
    """Whether the project's proxy mounts the folder too."""


Declaration = Key | Unused | Doubt | FileRead | NewFile | Note | Variable | BuildArgument | Command | Service | Volume


def is_secret(name: str, value: str | None) -> bool:
    """Returns whether a variable holds a secret. A switch such as USE_TOKENS=true does not."""
    if (value or "").lower() in ("true", "false"):
        return False
    return bool(SECRET.search(name.upper()) or WITH_PASSWORD.search(value or ""))


def is_source(mount: str) -> bool:
    """Returns whether the mount puts the project's own code into the container."""
    pattern = r"(\.\.?|\$\{PWD\})(/(src|app|lib|backend|frontend|server|api|web|migrations))*/?"
    return bool(re.fullmatch(pattern, mount.partition(":")[0]))


def value_of(declarations: Iterable[Declaration], key: str) -> Value | None:
    """Returns the first value that is declared for a key."""
    return next((item.value for item in declarations if isinstance(item, Key) and item.key == key), None)


def commands_in(declarations: Iterable[Declaration]) -> list[Command]:
    """Returns the commands that are not for development."""
    return [item for item in declarations if isinstance(item, Command) and not item.is_for_development]


def web_command(declarations: Iterable[Declaration]) -> Command | None:
    return next((command for command in commands_in(declarations) if command.runs == "web"), None)


def variables_in(declarations: Iterable[Declaration]) -> dict[str, Variable]:
    """Returns the first declaration of each variable."""
    return {item.name: item for item in reversed(list(declarations)) if isinstance(item, Variable)}
