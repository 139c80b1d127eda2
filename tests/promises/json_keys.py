"""The keys that commands print with `-o json`, read from their source: most commands need servers to run."""

from __future__ import annotations

import ast
import inspect
import sys
from dataclasses import fields, is_dataclass
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import get_args, get_type_hints

import colonnade.cli

# Modules that are not named after their command.
COMMANDS = {"logs_of_request": "logs", "request_logs": "logs", "trial": "try"}
# The source does not say which dataclass is printed whole. By path: a part of its module's name, and its own name.
DATACLASSES = {
    "backup": {"backups": ("backup", "Backup"), "corrupt": ("backup", "Backup")},
    "deploy": {"apps": ("deploy", "Deployed"), "rehearsals": ("rehearse", "Rehearsed")},
    "drill": {
        "drills.runs.events": ("drill", "Event"),
        "drills.runs.injections": ("drill", "Injection"),
        "drills.runs.schedule": ("drill", "Injection"),
    },
    "logs": {"hops": ("trace", "Hop")},
    "plan": {"last_apply": ("plan", "LastApply"), "data": ("stored_data", "DataNote")},
    "releases": {"releases": ("releases", "Listed"), "unfinished": ("deploy", "Intent")},
    "top": {
        "slowest_paths": ("top", "PathSums"),
        "frequent_paths": ("top", "PathSums"),
        "queries": ("top", "QuerySums"),
        "locks": ("top", "LockWait"),
        "connections": ("observe.connections", "Usage"),
        "clients": ("top", "ClientSums"),
        "agents": ("top", "ClientSums"),
    },
    "trace": {"": ("trace", "Trace")},
}
WHOLE = ("asdict", "vars", "document")


def json_keys():
    """Like `status tiers.*.serving`. Lists are not marked."""
    for file in Path(colonnade.cli.__file__).parent.glob("*.py"):
        if "print_json(" in file.read_text():
            module, command = import_module(f"colonnade.cli.{file.stem}"), COMMANDS.get(file.stem, file.stem)
            for function in _functions(module).values():
                for call in ast.walk(function):
                    if isinstance(call, ast.Call) and ast.unparse(call.func) == "print_json":
                        paths = _paths(call.args[0], (), (module, function), DATACLASSES.get(command, {}))
                        yield from (f"{command} {'.'.join(path)}" for path in paths)


def _paths(node, path, scope, dataclasses):
    """`scope` is the module and the function that the expression is in."""
    if isinstance(node, ast.Dict):
        for key, value in zip(node.keys, node.values, strict=True):
            inner = (*path, key.value) if isinstance(key, ast.Constant) else path
            yield from [inner] if key else []
            yield from _paths(value, inner, scope, dataclasses)
    elif isinstance(node, ast.DictComp):
        yield from _paths(node.value, (*path, "*"), scope, dataclasses)
    elif isinstance(node, ast.Call) and (function := _callee(node, scope[0])):
        for statement in ast.walk(function[1]):
            if isinstance(statement, ast.Return) and statement.value:
                yield from _paths(statement.value, path, function, dataclasses)
    elif isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] in WHOLE:
        assert ".".join(path) in dataclasses, f"{scope[0].__name__}: add {path} to DATACLASSES in {__file__}"
        yield from _fields(_dataclass(*dataclasses[".".join(path)]), path)
    else:
        for part in _parts(node, scope[1]):
            yield from _paths(part, path, scope, dataclasses)


def _parts(node, function):
    """The expressions whose value can become this one's, or an item of it."""
    match node:
        case ast.Name():
            assignments = (statement for statement in ast.walk(function) if isinstance(statement, ast.Assign))
            return [statement.value for statement in assignments if ast.unparse(statement.targets[0]) == node.id]
        case ast.ListComp():
            return [node.elt]
        case ast.IfExp():
            return [node.body, node.orelse]
        case ast.BoolOp():
            return node.values
    return []


def _callee(call, module):
    """The scope of a function of colonnade."""
    function = getattr(module, ast.unparse(call.func), None)
    if inspect.isfunction(function) and function.__module__.startswith("colonnade."):
        home = sys.modules[function.__module__]
        return home, _functions(home)[function.__name__]
    return None


@cache
def _functions(module):
    body = ast.parse(inspect.getsource(module)).body
    return {node.name: node for node in body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}


def _dataclass(part, name):
    modules = [module for key, module in sys.modules.items() if key.startswith("colonnade.") and part in key]
    (kind,) = {getattr(module, name) for module in modules if is_dataclass(getattr(module, name, None))}
    return kind


def _fields(kind, path):
    if is_dataclass(kind):
        hints = get_type_hints(kind)
        for field in fields(kind):
            yield (*path, field.name)
            yield from _fields(hints[field.name], (*path, field.name))
    for argument in get_args(kind):
        yield from _fields(argument, path)
