"""The public surface of the colonnade that is imported. It runs with the newest release's code, and with today's."""

from __future__ import annotations

import re
from enum import Enum
from functools import cache
from importlib import import_module
from pathlib import Path

import typer.main

import colonnade
from colonnade.cli.main import VERBS, build
from colonnade.cli.schema import json_schema
from colonnade.components import discover
from colonnade.design import lay_out
from colonnade.drill.capacity.run import NAME as CAPACITY
from colonnade.drill.catalogue import CATALOGUE
from colonnade.errors import Exit
from colonnade.model.rules import AlertRule
from tests.promises.json_keys import json_keys

SOURCE = Path(colonnade.__file__).parent
# One word after the prefix is the name of a table or a header.
METRIC = re.compile(r"\bcolonnade_[a-z]+(?:_[a-z]+)+\b")


def surface(sites, vault):
    """Names by kind. Alerts, metrics and variables are those that these sites get."""
    layouts = [lay_out(site, vault, {}) for site in sites]
    rules = {rule for layout in layouts for rule in layout.rules}
    by_name = commands()
    names = {
        "spec keys": (name for path, node in _schema() for name in _spec_names(path, node)),
        "defaults": (f"{path}: {node['default']!r}" for path, node in _schema() if node.get("default") is not None),
        "commands": (*by_name, *(f"colonnade drill run {name}" for name in (*(d.name for d in CATALOGUE), CAPACITY))),
        "options": (f"{name} {option}" for name, command in by_name.items() for option in _options(command)),
        "exit statuses": (f"{status.value} {status.name}" for status in Exit),
        "JSON keys": json_keys(),
        "metrics": _metrics(rules),
        "alerts": (rule.name for rule in rules if isinstance(rule, AlertRule)),
        "variables": (*_common_variables(), *(name for layout in layouts for name in _variables(layout))),
    }
    return {kind: sorted(set(found)) for kind, found in names.items()}


@cache
def commands():
    """By their words, like `colonnade backup list`."""
    return dict(_commands(typer.main.get_command(build(VERBS)), "colonnade"))


def limits():
    """Of each key of the spec that has any: its least and its greatest value."""
    bounded = ((path, node) for path, node in _schema() if node.keys() & {"minimum", "maximum"})
    return {path: [node.get("minimum"), node.get("maximum")] for path, node in bounded}


def _schema():
    schema = json_schema()

    def walk(node, path):
        if "$ref" in node:
            yield from walk(schema["$defs"][node["$ref"].rpartition("/")[2]], path)
        yield ".".join(path), node
        for alternative in (*node.get("anyOf", ()), *filter(None, [node.get("items")])):
            yield from walk(alternative, path)
        for key, value in node.get("properties", {}).items():
            yield from walk(value, (*path, key))
        for value in (*node.get("patternProperties", {}).values(), node.get("additionalProperties")):
            if isinstance(value, dict):
                yield from walk(value, (*path, "*"))

    return walk(schema, ())


def _spec_names(path, node):
    if path and node.get("type", "null") != "null":
        yield f"{path}: {node['type']}"
    yield from (f"{path} = {value}" for value in node.get("enum", ()))


def _commands(command, name):
    yield name, command
    for word, inner in getattr(command, "commands", {}).items():
        yield from _commands(inner, f"{name} {word}")


def _options(command):
    arguments = [parameter for parameter in command.params if parameter.param_type_name == "argument"]
    for parameter in command.params:
        is_argument = parameter in arguments
        names = [f"argument {arguments.index(parameter) + 1}"] if is_argument else parameter.opts
        yield from (*names, *parameter.secondary_opts)
        if isinstance(parameter.default, Enum):
            yield from (f"{names[0]} {choice.value}" for choice in type(parameter.default))


def _metrics(rules):
    """colonnade's own, and the series that monitors record. Those of the daemons are Debian's."""
    files = (file for file in SOURCE.rglob("*") if file.suffix in (".py", ".sh", ".j2"))
    for text in (*(file.read_text() for file in files), *(rule.expr for rule in rules)):
        yield from METRIC.findall(text)
    yield from (rule.name for rule in rules if not isinstance(rule, AlertRule))


def _common_variables():
    """What a value of `env` can refer to, and what a deploy writes beside each release."""
    for file in (SOURCE / "components/app").glob("[a-z]*.py"):
        references = getattr(import_module(f"colonnade.components.app.{file.stem}"), "REFERENCES", ())
        yield from (f"${{{name}}}" for name in references)
    yield from re.findall(r"\b(COLONNADE_[A-Z_]+)=", (SOURCE / "onhost/steps/release.py").read_text())


def _variables(layout):
    server = next(filter(discover()["app"].on, layout.site.servers))
    own = {name for app in layout.site.apps for name in (*dict(app.env), *app.secrets)}
    for resource in discover()["app"].resources(layout, server):
        path, text = getattr(resource, "path", ""), getattr(resource, "content", "")
        if path.endswith(".env"):
            yield from set(re.findall(r"^([A-Z_]+)=", text, re.MULTILINE)) - own
        elif path.endswith(".service"):
            names = re.findall(r"\b([A-Z_]+)=", " ".join(re.findall(r"^Environment=(.*)", text, re.MULTILINE)))
            kind = next((kind for kind in ("job", "process") if f"COLONNADE_{kind.upper()}" in names), "worker")
            yield from (f"{name} of a {kind}" for name in names)
