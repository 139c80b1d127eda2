"""The app's table while it is being written, with the account of all declarations."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from colonnade.init.account import Account, Entry
from colonnade.init.declarations import Value

ORDER = (
    *("dockerfile", "image", "target", "entrypoint", "wsgi", "asgi", "command", "port", "python", "packages", "health"),
    *("static", "static_url", "static_immutable", "build", "collect", "migrate", "timeout", "concurrency"),
    *("long_requests", "sticky", "writable", "uploads", "secrets", "build_secrets"),
)
TABLES = ("build_args", "env", "processes", "jobs", "database")


@dataclass(slots=True)
class Draft:
    path: str
    """The app's folder, relative to the spec's folder."""
    in_image: bool
    app_servers: int
    keys: dict[str, Any] = field(default_factory=dict)
    """By names such as `port` or `env.DEBUG`. A process or a job has its command here."""
    options: defaultdict[str, dict[str, Value]] = field(default_factory=lambda: defaultdict(dict))
    """The other keys of each process and job."""
    defaults: set[str] = field(default_factory=set)
    """The keys whose value is only a default, which the answer to a question replaces."""
    account: Account = field(default_factory=Account)
    notes: list[str] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)
    """New files that the app needs on the site, from the spec's folder."""

    def put(self, entry: Entry, key: str, value: Value) -> None:
        """Sets a key, or adds to its list or its steps. An entry that contradicts the key's value gets a note."""
        if key in self.defaults:
            self.defaults.remove(key)
            del self.keys[key]
            for default in self.account.used_for(key):
                default.leave_out(f"{entry.source} has another value")
        if isinstance(value, list):
            self.keys[key] = list(dict.fromkeys((*self.keys.get(key, ()), *value)))
        elif key == "collect" and key in self.keys:
            self.keys[key] += f" && {value}"
        elif self.keys.setdefault(key, value) != value:
            conflict = f'gives {key} = "{value}", and the spec has "{self.keys[key]}"'
            entry.leave_out(f"it {conflict}")
            self.notes.append(f"{entry.source} {conflict}")
            return
        entry.use(key)

    def below(self, table: str) -> dict[str, Any]:
        """Returns the values of a table such as `env`, by their names."""
        return {key.partition(".")[2]: value for key, value in self.keys.items() if key.startswith(f"{table}.")}

    def app_table(self) -> dict[str, Any]:
        """Returns `[apps.web]` as plain data."""
        table = {"path": self.path, **{key: self.keys[key] for key in ORDER if key in self.keys}}
        if "uploads" in table:
            table["uploads"] = {"path": table["uploads"], **self.below("uploads")}
        for name in TABLES:
            if values := {inner: self._with_options(f"{name}.{inner}") for inner in self.below(name)}:
                table[name] = values
        return table

    def _with_options(self, key: str) -> Any:
        return {"command": self.keys[key], **self.options[key]} if self.options.get(key) else self.keys[key]
