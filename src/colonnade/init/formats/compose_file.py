"""A compose file as the Compose specification reads it, with its `include` and `extends`."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.init.formats.interpolation import Values, assignments, interpolate
from colonnade.init.project.documents import as_list, as_table, as_text, read_document, read_even_private

Service = dict[str, Any]
READ_OR_IGNORED = re.compile(r"services|include|x-.*")
LONG_FORMS = {
    "ports": ("target", "published", "protocol", "mode", "host_ip"),
    "volumes": ("type", "source", "target", "read_only", "bind", "volume"),
    "env_file": ("path", "required"),
}
"""The keys of an item that its short form has too."""
MOST_FILES = 200
"""The most steps of `include` and `extends` that init follows."""


@dataclass(frozen=True, slots=True)
class ComposeFile:
    services: dict[str, Service]
    """`build` and `environment` are tables, `volumes` has `origin:folder:options` by folder, and paths count from the
    project's folder."""
    other_keys: dict[str, Any]
    files: list[Path]
    """The compose file, and the files that it includes or extends."""


def read_compose(root: Path, path: Path) -> ComposeFile:
    """Reads a compose file. Raises UserError."""
    # The values of .env are private, so whatever refers to them stays unresolved.
    dotenv = assignments(read_even_private(path.with_name(".env")))
    reader = _Reader(root, {name: None if value else "" for name, value in dotenv.items()})
    services = reader.services(path)
    other_keys = {key: value for key, value in reader.document(path).items() if not READ_OR_IGNORED.fullmatch(key)}
    return ComposeFile(services, other_keys, list(reader.documents))


class _Reader:
    def __init__(self, root: Path, values: Values) -> None:
        self.root, self.values, self.steps = root, values, 0
        self.documents = dict[Path, dict[str, Any]]()

    def document(self, path: Path) -> dict[str, Any]:
        """Returns the compose file with its variables filled in, and caches it. Raises if there is no such file."""
        if path not in self.documents:
            if not path.is_file():
                raise UserError(str(path), "there is no such file", "correct the include or extends that names it")
            self.documents[path] = _filled(read_document(path, _unquoted), self.values)
        return self.documents[path]

    def services(self, path: Path) -> dict[str, Service]:
        """Returns the services of the file and of those that it includes, with `extends` resolved."""
        services = dict[str, Service]()
        for include in as_list(self.document(path).get("include")):
            for name in as_list(include.get("path") if isinstance(include, dict) else include):
                services |= self.services(self._follow(path, name))
        return services | {name: self._service(path, name) for name in as_table(self.document(path).get("services"))}

    def _follow(self, path: Path, name: Any) -> Path:
        """Returns the path that an `include` or `extends` names. Raises for a remote file or too many steps."""
        self.steps += 1
        if self.steps > MOST_FILES:
            problem = f"more than {MOST_FILES} steps of include and extends"
            raise UserError(str(path), problem, "look for a file or a service that refers to itself")
        if re.match(r"\w+://|git@|github\.com/", as_text(name)):
            raise UserError(str(path), f"{name} is not a local file", "download it, and name the copy")
        return Path(os.path.normpath(path.parent / as_text(name)))

    def _service(self, path: Path, name: str) -> Service:
        """Returns the normalised service, merged over the service that it extends."""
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
        """Returns the service with one form for each key, and with paths relative to the project's root."""
        service = {key: value for key, value in stated.items() if value is not None and not key.startswith("x-")}
        for key, known in LONG_FORMS.items():
            for item in as_list(service.get(key)):
                service |= {f"{key}.{name}": value for name, value in as_table(item).items() if name not in known}
        if "build" in service:
            build = as_table(service["build"]) or {"context": service["build"] or "."}
            context = os.path.relpath(folder / as_text(build.get("context", ".")), self.root)
            service["build"] = {**build, "context": context}
            if "args" in build:
                service["build"]["args"] = self._pairs(build["args"])
        if "environment" in service:
            service["environment"] = self._pairs(service["environment"])
        for key in service.keys() & {"ports", "expose"}:
            service[key] = [_inner_port(port) for port in as_list(service[key])]
        if "volumes" in service:
            service["volumes"] = dict(self._mount(volume, folder) for volume in as_list(service["volumes"]))
        if "depends_on" in service:
            started = {as_text(name): {"condition": "service_started"} for name in as_list(service["depends_on"])}
            needed = as_table(service["depends_on"]) or started
            service["depends_on"] = {name: as_table(needed[name]).get("condition") for name in needed}
        if "env_file" in service:
            names = (as_table(file).get("path", file) for file in as_list(service["env_file"]))
            service["env_file"] = [os.path.relpath(folder / as_text(name), self.root) for name in names]
        return service

    def _mount(self, volume: Any, folder: Path) -> tuple[str, str]:
        """Returns a volume's target, and the volume as `origin:target:mode`."""
        if table := as_table(volume):
            origin, target = as_text(table.get("source")), as_text(table.get("target"))
            is_read_only = as_text(table.get("read_only")) == "true"
        else:
            origin, target, *options = as_text(volume).split(":") if ":" in as_text(volume) else ("", as_text(volume))
            is_read_only = "ro" in ",".join(options).split(",")
        path = Path(os.path.normpath(folder / origin))
        if origin.startswith((".", "/")):
            origin = (
                f"./{path.relative_to(self.root)}".removesuffix("/.") if path.is_relative_to(self.root) else str(path)
            )
        target = target.rstrip("/")
        return target, f"{origin}:{target}:{'ro' if is_read_only else ''}"

    def _pairs(self, entries: Any) -> dict[str, str]:
        """Reads a table, or a list of NAME=VALUE. A name without a value takes that of the environment."""
        pairs = as_table(entries)
        for entry in map(as_text, entries if isinstance(entries, list) else ()):
            name, equals, value = entry.partition("=")
            pairs[name] = type(entry)(value) if equals else None
        return {
            name: interpolate(f"${{{name}}}", self.values) if value is None else as_text(value)
            for name, value in pairs.items()
        }


def _inner_port(port: Any) -> str:
    stated = as_text(as_table(port).get("target", port))
    return stated.rpartition(":")[2].removesuffix("/tcp") if isinstance(port, str) else stated


def _unquoted(text: str) -> str:
    """Converts a number or a truth value as compose does for a program: 1.10 is 1.1, and 010 is 8."""
    if re.fullmatch(r"0[0-7]{1,18}|0x[0-9a-fA-F]{1,15}", text):
        return str(int(text, 16 if "x" in text else 8))
    if re.fullmatch(r"-?\d{1,6}\.\d{1,9}", text):
        return text.rstrip("0").rstrip(".")
    return text.lower() if text in ("True", "TRUE", "False", "FALSE") else text


def _merged(base: Service, own: Service) -> Service:
    """Returns `own` merged over `base`. Tables are merged, and ports, env files and profiles are joined."""
    merged = dict(base)
    for key, value in own.items():
        if isinstance(value, dict) and isinstance(base.get(key), dict):
            merged[key] = _merged(base[key], value)
        elif key in ("ports", "expose", "env_file", "profiles"):
            merged[key] = list(dict.fromkeys(map(as_text, (*as_list(base.get(key)), *as_list(value)))))
        else:
            merged[key] = value
    return merged


def _filled(value: Any, values: Values) -> Any:
    """Returns the value with variables interpolated in all its strings."""
    if isinstance(value, dict):
        return {key: _filled(inner, values) for key, inner in value.items()}
    if isinstance(value, list):
        return [_filled(inner, values) for inner in value]
    return interpolate(value, values) if isinstance(value, str) else value
