"""The environment variables that the source of a Python project reads."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from colonnade.init.declarations import Variable
from colonnade.init.python.sources import Module, argument, name_of, text_of, texts_in

READERS = ("os.environ.get", "os.getenv", "environ.get", "getenv", "env.get")
HELPER = re.compile(r"(^|[._])(get_?)?env(iron)?(_(var\w*|str|int|bool|list|or))?$|_env\.get$")
"""Matches a project's function that reads a variable, such as `get_from_env`."""


MAY_READ = re.compile(rb"env|config|BaseSettings")
"""A module without these words reads no variable, and its tree need not be searched."""


def variables(root: Path, modules: Iterable[Module]) -> tuple[Variable, ...]:
    """Returns each variable that the modules read, once. It is required if one place needs it."""
    by_name = dict[str, Variable]()
    for module in (module for module in modules if MAY_READ.search(module.text)):
        source, switches = module.path.relative_to(root).as_posix(), _switches(module)
        for node, variable in _of_module(module):
            read = replace(variable, source=source, switch=switches.get(node))
            if module.is_command and read.required:
                read = replace(read, value=None, required=False)
            by_name[read.name] = max(by_name.get(read.name, read), read, key=_need)
    return tuple(by_name.values())


def _need(variable: Variable) -> tuple[bool, bool]:
    return variable.required and not variable.switch, variable.required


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


def _switches(module: Module) -> dict[ast.AST, str]:
    """Returns the switch of each node below `if env.bool("NAME", False):`, also if a name holds that value."""
    switches = dict[ast.AST, str]()
    for node in (node for node in module.nodes if isinstance(node, ast.If)):
        test = module.values.get(name_of(node.test), node.test)
        switch = next(_of_call(test), None) if isinstance(test, ast.Call) else None
        if isinstance(test, ast.Call) and switch and not switch.required:
            default = argument(test, 1, "default")
            if default is None or (isinstance(default, ast.Constant) and not default.value):
                switches |= {inner: switch.name for statement in node.body for inner in ast.walk(statement)}
    return switches


def _of_module(module: Module) -> Iterator[tuple[ast.AST, Variable]]:
    """Yields each environment variable that the module reads, with the node that reads it."""
    optional = frozenset(_looked_for(module))
    defaults, needed = _defaults(module), frozenset(_needed(module))
    for node in module.nodes:
        if isinstance(node, ast.Subscript):
            # A WSGI request's `environ` is another one.
            if name_of(node.value) == "os.environ" and isinstance(node.ctx, ast.Load) and text_of(node.slice):
                name = str(text_of(node.slice))
                yield node, Variable(name, "", required=name not in optional)
        elif isinstance(node, ast.Call):
            for variable in _of_call(node):
                default = argument(node, 1, "default") or defaults.get(node)
                value = literal(module.values.get(name_of(default), default))
                required = variable.required or (default is None and node in needed)
                yield node, replace(variable, value=value, required=required)
        elif isinstance(node, ast.ClassDef) and any(name_of(base).endswith("BaseSettings") for base in node.bases):
            yield from ((node, variable) for variable in _of_settings(node))


def _defaults(module: Module) -> dict[ast.AST, ast.expr]:
    """Returns the default of each expression like `os.getenv("NAME") or "default"`."""
    choices = (node for node in module.nodes if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or))
    return {value: choice.values[-1] for choice in choices for value in choice.values[:-1]}


def _needed(module: Module) -> Iterator[ast.AST]:
    """Yields the expressions that fail for None, as in `os.getenv("NAME").split()`, unless a condition guards them."""
    tested = set[str]()
    for node in module.nodes:
        match node:
            case ast.If(test) | ast.IfExp(test) | ast.BoolOp(ast.And(), [test, *_]):
                tested.update(texts_in(test))
    for node in module.nodes:
        match node:
            case ast.Attribute(ast.Call() as call) | ast.Call(ast.Name("int" | "float"), [ast.Call() as call]):
                if not tested.intersection(texts_in(call)):
                    yield call


def literal(node: ast.expr | None) -> str | None:
    """Returns a string, a number or a truth value as a variable would hold it."""
    return str(node.value) if isinstance(node, ast.Constant) and node.value is not None else None


def _looked_for(module: Module) -> Iterator[str | None]:
    """Yields the names in tests like `if "NAME" in os.environ`."""
    for node in module.nodes:
        if isinstance(node, ast.Compare) and name_of(node.comparators[0]) == "os.environ":
            yield text_of(node.left)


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
