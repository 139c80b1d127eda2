"""The environment variables that the source of a Python project reads."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from platform import python_version

from colonnade.init.declarations import Note, Variable
from colonnade.init.python.sources import Module, argument, name_of, parse, text_of

READERS = ("os.environ.get", "os.getenv", "environ.get", "getenv", "env.get")
HELPER = re.compile(r"(^|[._])(get_?)?env(iron)?(_(var\w*|str|int|bool|list|or))?$|_env\.get$")
"""Matches a project's function that reads a variable, such as `get_from_env`."""
MAY_READ = re.compile(rb"env[\w.]{0,20}[(\[]|config\(|BaseSettings")
"""A module without this reads no variable, and need not be parsed."""


def variables(root: Path, modules: Iterable[Module]) -> list[Variable | Note]:
    """Returns each variable that the modules read, once. It is required if one place always needs it."""
    by_name, notes = dict[str, Variable](), list[Note]()
    for module in (module for module in modules if MAY_READ.search(module.text)):
        # Not `module.tree`, which would stay in memory.
        source, tree = module.path.relative_to(root).as_posix(), parse(module.text)
        if tree is None:
            notes.append(Note(f"Python {python_version()} cannot parse {source}, so it is not read"))
            continue
        for variable in _in_tree(tree, is_conditional=module.is_command):
            if variable.name not in by_name or variable.required > by_name[variable.name].required:
                by_name[variable.name] = replace(variable, source=source)
    return [*by_name.values(), *notes[:1]]


def _in_tree(tree: ast.Module, *, is_conditional: bool) -> Iterator[Variable]:
    """Yields the variables that a module reads. Below a condition none is required: `try` shows which are missing."""
    nodes: list[tuple[ast.AST, bool]] = [(tree, is_conditional)]
    for node, is_below in nodes:
        for variable in _of_node(node):
            yield replace(variable, required=False) if is_below else variable
        is_branch = is_below or isinstance(node, ast.If | ast.IfExp | ast.Try)
        nodes.extend((inner, is_branch) for inner in ast.iter_child_nodes(node))


def _of_node(node: ast.AST) -> Iterator[Variable]:
    match node:
        # A WSGI request's `environ` is another one.
        case ast.Subscript(owner, ast.Constant(str(name)), ast.Load()) if name_of(owner) == "os.environ":
            yield Variable(name, "")
        case ast.BoolOp(ast.Or(), [ast.Call() as call, *_, ast.Constant() as default]):
            yield from (replace(variable, value=literal(default)) for variable in _of_call(call))
        case ast.Call():
            yield from _of_call(node)
        case ast.ClassDef() if any(name_of(base).endswith("BaseSettings") for base in node.bases):
            yield from _of_settings(node)


def variable_of(node: ast.expr) -> str | None:
    """Returns the variable that an expression stands for, as in `os.environ["NAME"].split(",")`."""
    match node:
        case ast.Subscript(owner, key) if name_of(owner) == "os.environ":
            return text_of(key)
        case ast.Call() if variable := next(_of_call(node), None):
            return variable.name
        case ast.Call(ast.Attribute(inner, "split")) | ast.BoolOp(ast.Or(), [inner, *_]):
            return variable_of(inner)
        case ast.Call(function, [inner, *_]) if name_of(function) in ("int", "str", "dj_database_url.parse"):
            return variable_of(inner)
    return None


def literal(node: ast.expr | None) -> str | None:
    """Returns a string, a number or a truth value as a variable would hold it."""
    return str(node.value) if isinstance(node, ast.Constant) and node.value is not None else None


def _of_call(call: ast.Call) -> Iterator[Variable]:
    """Yields the environment variable that the call reads, if any."""
    function = name_of(call.func)
    name = text_of(argument(call, 0, "name"))
    if function == "dj_database_url.config":
        yield Variable(text_of(argument(call, 9, "env")) or "DATABASE_URL", "", required=False)
    elif name and re.fullmatch(r"[A-Za-z_]\w*", name):
        default = argument(call, 1, "default")
        if function in ("config", "env") or (function.startswith("env.") and function not in READERS):
            yield Variable(name, "", literal(default), required=default is None)
        elif function in READERS or (HELPER.search(function) and name.isupper()):
            yield Variable(name, "", literal(default), required=False)


def _of_settings(definition: ast.ClassDef) -> Iterator[Variable]:
    """Yields the variables of a class of pydantic's settings: its fields in capitals, behind a prefix."""
    named = [(node.arg, node.value) for node in ast.walk(definition) if isinstance(node, ast.keyword)]
    named += [(name_of(node.targets[0]), node.value) for node in ast.walk(definition) if isinstance(node, ast.Assign)]
    prefix = next((text_of(value) for name, value in named if name == "env_prefix"), None) or ""
    for field in definition.body:
        if (
            isinstance(field, ast.AnnAssign)
            and isinstance(field.target, ast.Name)
            and field.target.id != "model_config"
        ):
            yield Variable(f"{prefix}{field.target.id}".upper(), "", literal(field.value), field.value is None)
