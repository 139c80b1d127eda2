"""What was recognised of an app, as keys of `[apps.NAME]`."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from typing import Any

from colonnade.init.account import Account, Entry
from colonnade.init.deployment import Deployment

COMMAND_KEYS: tuple[str, ...] = ("command", "build", "collect", "migrate")
IMAGE_KEYS = ("dockerfile", "image", "target", "entrypoint", "port", "writable")


@dataclass(slots=True)
class FoundApp:
    """The keys of an app, which the readers of the project's files fill in one after the other."""

    framework: str
    path: str
    """The app's folder, relative to the spec's folder."""
    keys: dict[str, str] = field(default_factory=dict)
    """wsgi, asgi or command, python, static, build, collect, health, migrate."""
    packages: list[str] = field(default_factory=list)
    """The Debian packages that the app needs."""
    timeout: int | None = None
    concurrency: int | None = None
    long_requests: list[str] = field(default_factory=list)
    is_sticky: bool = False
    has_hashed_static: bool = False
    """Whether each file of `static` has a hash in its name."""
    image: dict[str, str | int | list[str]] = field(default_factory=dict)
    """Keys of an app that runs in an image; empty for a Python app."""
    build_args: dict[str, str] = field(default_factory=dict)
    build_secrets: list[str] = field(default_factory=list)
    compiled_prefixes: tuple[str, ...] = ()
    """How the names of the bundler's variables begin, if init writes the Dockerfile that passes them on."""
    compiled_names: list[str] = field(default_factory=list)
    """The project's variables with such names, also those that have no value yet."""
    uploads: str | None = None
    """Folder for files of visitors."""
    uploads_url: str | None = None
    """The path at which nginx serves the uploads to everybody; None if the app serves them."""
    lost_folders: list[Entry] = field(default_factory=list)
    """Folders besides the uploads whose files the project keeps and the site would lose."""
    stated: dict[str, str] = field(default_factory=dict)
    """The variables of compose's web service, with the project's own values."""
    web_commands: list[tuple[Entry, str]] = field(default_factory=list)
    """What starts a Python app in the project's own deployments."""
    has_own_entry_point: bool = False
    """Whether compose replaces the Dockerfile's ENTRYPOINT."""
    declared_settings: str | None = None
    """The DJANGO_SETTINGS_MODULE of the first deployment file that has one for production."""
    closed_paths: dict[str, str] = field(default_factory=dict)
    """Paths below that URL which no visitor gets, by the name of their rule in `[access]`."""
    env: dict[str, str] = field(default_factory=dict)
    unset: list[str] = field(default_factory=list)
    """Variables that have no value yet. The spec has them as comments, because an empty value may be a valid value."""
    optional: set[str] = field(default_factory=set)
    """Variables that the source reads with a default."""
    secrets: list[str] = field(default_factory=list)
    generated: list[str] = field(default_factory=list)
    """Variables whose random value the former host has made."""
    processes: dict[str, str] = field(default_factory=dict)
    jobs: dict[str, str] = field(default_factory=dict)
    options: defaultdict[str, dict[str, Any]] = field(default_factory=lambda: defaultdict(dict))
    """The keys of a process or a job beside its command, by a key such as `processes.beat`."""
    copies: dict[str, int] = field(default_factory=dict)
    """How many copies of a process the project declares for the whole site, by the same key."""
    database: dict[str, Any] = field(default_factory=dict)
    egress: list[str] = field(default_factory=list)
    """The ports for `egress` in `[firewall]`."""
    checked_ports: list[tuple[int, str]] = field(default_factory=list)
    """The ports that health checks request, each with its file."""
    deployment: Deployment = field(default_factory=Deployment)
    hosts: dict[str, str] = field(default_factory=dict)
    """The project's services: the role of each, by its host name."""

    account: Account = field(default_factory=Account)
    remarks: list[str] = field(default_factory=list)
    """Advice that belongs to no entry of the account."""
    files: dict[PurePosixPath, str] = field(default_factory=dict)
    """New files that the app needs on the site, from the spec's folder."""

    @property
    def commands(self) -> dict[str, str]:
        """Returns all commands by their keys."""
        commands = {key: self.keys[key] for key in COMMAND_KEYS if key in self.keys}
        commands |= {f"processes.{name}": command for name, command in self.processes.items()}
        return commands | {f"jobs.{name}": command for name, command in self.jobs.items()}

    @property
    def has_written_dockerfile(self) -> bool:
        """Returns whether the Dockerfile is one that init writes."""
        return PurePosixPath(str(self.image.get("dockerfile", ""))) in self.files

    @property
    def start_key(self) -> str:
        """Returns the key that starts a Python app."""
        return next(key for key in ("wsgi", "asgi", "command") if key in self.keys)

    def replace_start(self, entry: Entry, key: str, value: str) -> None:
        """Starts the app as an entry declares, in place of what the source suggested."""
        if self.keys.get(key) != value:
            for suggested in self.account.used_for(self.start_key):
                if suggested is not entry:
                    self.account.entries.remove(suggested)
            del self.keys[self.start_key]
        self.put(entry, key, value)

    def folders(self, root: Path) -> list[Path]:
        """Returns the app's folder and those above it, up to `root`, which is the spec's."""
        return [root / folder for folder in (PurePosixPath(self.path), *PurePosixPath(self.path).parents)]

    def table_of(self, key: str) -> tuple[dict[str, Any], str]:
        """Returns the table that has a key such as `port` or `env.DEBUG`, and its name there."""
        table, dot, name = key.partition(".")
        if dot:
            return getattr(self, table), name
        return (self.image if key in IMAGE_KEYS else self.keys), key

    def drop_suggested(self, process: str, reason: str) -> None:
        """Removes a process, unless a file of the project declares it."""
        entries = self.account.used_for(f"processes.{process}")
        if all(entry.source == "the source" for entry in entries):
            del self.processes[process]
            for entry in entries:
                entry.leave_out(reason)

    def serve_hashed_files(self, entry: Entry, folder: str, url: str, *, has_others: bool = False) -> None:
        """Lets nginx serve a folder of the image, which it keeps for the open pages of earlier releases."""
        if "static" in self.keys:
            entry.leave_out("the spec has another folder as static")
            return
        self.keys |= {"static": folder, "static_url": url}
        self.has_hashed_static = not has_others
        entry.use("static")

    def put(self, entry: Entry, key: str, value: str | int | list[str]) -> None:
        """Sets a key, unless it has a value already. An entry that contradicts that value gets a remark."""
        table, name = self.table_of(key)
        if table.setdefault(name, value) == value:
            entry.use(key)
        else:
            entry.leave_out(f'it gives {key} = "{value}", and the spec has "{table[name]}"')
            self.remarks.append(f'{entry.source} gives {key} = "{value}", and the spec has "{table[name]}"')
