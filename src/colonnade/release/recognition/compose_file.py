"""A compose file as compose reads it: with `include` and `extends`, and with the values of its variables."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.release.recognition.documents import as_list, as_table, as_text, read_document, read_text
from colonnade.release.recognition.interpolation import Values, assignments, interpolate
from colonnade.release.recognition.variables import is_secret

Service = dict[str, Any]
HARMLESS = re.compile(r"(?!.*[A-Za-z0-9]{20})[\w.,:/ -]*")
"""A value of `.env` that cannot be a token or a URL with a password."""
MOST_FILES = 200
"""Steps of `include` and `extends` in one project."""


@dataclass(frozen=True, slots=True)
class ComposeFile:
    services: dict[str, Service]
    """`build` and `environment` are tables, and paths count from the project's folder."""
    other_keys: list[str]
    files: list[Path]
    """All that were read."""


def read_compose(root: Path, path: Path) -> ComposeFile:
    """Values of `.env` that may be secret stay unexpanded: they do not belong in a spec."""
    env = assignments(read_text(path.with_name(".env")), {})
    values = {
        name: value if HARMLESS.fullmatch(value) and not is_secret(name, value) else None for name, value in env.items()
    }
    reader = _Reader(root, values)
    services = reader.services(path)
    other_keys = [key for key in reader.document(path) if key not in ("services", "include") and key[:2] != "x-"]
    return ComposeFile(services, other_keys, list(reader.documents))


class _Reader:
    def __init__(self, root: Path, values: Values) -> None:
        self.root, self.values, self.steps = root, values, 0
        self.documents = dict[Path, dict[str, Any]]()

    def document(self, path: Path) -> dict[str, Any]:
        if path not in self.documents:
            if not path.is_file():
                raise UserError(str(path), "there is no such file", "correct the include or extends that names it")
            self.documents[path] = _filled(read_document(path), self.values)
        return self.documents[path]

    def services(self, path: Path) -> dict[str, Service]:
        services = dict[str, Service]()
        for include in as_list(self.document(path).get("include")):
            for name in as_list(include.get("path") if isinstance(include, dict) else include):
                services |= self.services(self._follow(path, name))
        return services | {name: self._service(path, name) for name in as_table(self.document(path).get("services"))}

    def _follow(self, path: Path, name: Any) -> Path:
        self.steps += 1
        if self.steps > MOST_FILES:
            problem = f"more than {MOST_FILES} steps of include and extends"
            raise UserError(str(path), problem, "look for a file or a service that refers to itself")
        return Path(os.path.normpath(path.parent / as_text(name)))

    def _service(self, path: Path, name: str) -> Service:
        services = as_table(self.document(path).get("services"))
        if name not in services:
            raise UserError(str(path), f"there is no service {name} to extend", "correct extends")
        service = self._normalised(as_table(services[name]), path.parent)
        if extends := service.pop("extends", None):
            base = as_table(extends) or {"service": extends}
            file = self._follow(path, base.get("file", path.name))
            return _merged(self._service(file, as_text(base.get("service"))), service)
        return service

    def _normalised(self, stated: Service, folder: Path) -> Service:
        service = {key: value for key, value in stated.items() if value is not None and not key.startswith("x-")}
        if "build" in service:
            build = as_table(service["build"]) or {"context": service["build"] or "."}
            context = os.path.relpath(folder / as_text(build.get("context", ".")), self.root)
            service["build"] = {**build, "context": context}
            if "args" in build:
                service["build"]["args"] = self._pairs(build["args"])
        if "environment" in service:
            service["environment"] = self._pairs(service["environment"])
        if "env_file" in service:
            names = (as_table(file).get("path", file) for file in as_list(service["env_file"]))
            service["env_file"] = [os.path.relpath(folder / as_text(name), self.root) for name in names]
        return service

    def _pairs(self, entries: Any) -> dict[str, str]:
        """From a table, or a list of NAME=VALUE. A name without a value takes that of the environment."""
        pairs = as_table(entries)
        for entry in map(as_text, entries if isinstance(entries, list) else ()):
            name, equals, value = entry.partition("=")
            pairs[name] = type(entry)(value) if equals else None
        return {
            name: interpolate(f"${{{name}}}", self.values) if value is None else as_text(value)
            for name, value in pairs.items()
        }


def _merged(base: Service, own: Service) -> Service:
    merged = dict(base)
    for key, value in own.items():
        if isinstance(value, dict) and isinstance(base.get(key), dict):
            merged[key] = _merged(base[key], value)
        elif key in ("ports", "expose", "volumes", "env_file"):
            merged[key] = [*as_list(base.get(key)), *as_list(value)]
        else:
            merged[key] = value
    return merged


def _filled(value: Any, values: Values) -> Any:
    if isinstance(value, dict):
        return {key: _filled(inner, values) for key, inner in value.items()}
    if isinstance(value, list):
        return [_filled(inner, values) for inner in value]
    return interpolate(value, values) if isinstance(value, str) else value
