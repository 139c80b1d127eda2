"""The command line of a Python application server: what it serves, and which options no key of the spec has."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from colonnade.init.python.variables import literal
from colonnade.model.shell_commands import steps_of, words_of

KINDS = dict.fromkeys(("gunicorn", "waitress-serve", "uwsgi"), "wsgi")
KINDS |= dict.fromkeys(("uvicorn", "daphne", "hypercorn", "granian", "fastapi"), "asgi")
SHORT = {"b": "bind", "w": "workers", "k": "worker-class", "t": "timeout", "e": "env", "c": "config", "p": "port"}
SYNONYMS = {"call": "factory", "wsgi-app": "module", "wsgi-file": "module"}
FLAGS = re.compile(
    r"factory|call|preload|reload|capture-output|proxy-headers|no-[\w-]+|master|die-on-term|enable-threads|R"
)
"""Options without a value."""
OF_SITE = re.compile(
    r"bind|host|port|listen|(http-)?socket|http|workers|processes|master|enable-threads|die-on-term|name|user|group"
    r"|(graceful-)?timeout|(timeout-)?keep-?alive|preload(-app)?|worker-tmp-dir|backlog|forwarded-allow-ips"
    r"|proxy-headers|(no-)?(access|error)-?log(-?file|-?format)?|log-?(file|level)|capture-output|v|verbosity|R"
)
"""Addresses, processes, time limits and request logs, for which the site has its own settings."""
TRANSLATED = frozenset({"factory", "module", "callable", "threads", "worker-class", "interface"})
TARGET = re.compile(r"([A-Za-z_][\w.]*):([A-Za-z_][\w.]*)(\(\))?")
HOOKS = "hooks"
"""Stands for code in a configuration file, and counts as an option that the spec cannot translate."""


@dataclass(slots=True)
class ServerLine:
    program: str
    options: dict[str, str] = field(default_factory=dict)
    """The options' values by their long names."""
    arguments: list[str] = field(default_factory=list)

    @property
    def kind(self) -> str:
        """Returns the interface that the server speaks: "wsgi" or "asgi"."""
        if self.options.get("interface") == "wsgi":
            return "wsgi"
        return "asgi" if "uvicorn" in self.options.get("worker-class", "").lower() else KINDS[self.program]

    @property
    def target(self) -> str:
        """Returns `module:name` or `module:name()`; empty if the line names another kind of application."""
        named = self.options.get("module", "")
        if self.arguments and self.program != "uwsgi":
            named = self.arguments[-1]
        module, _, name = named.partition(":")
        module = module.removeprefix("./").removesuffix(".py").replace("/", ".")
        default = "app" if self.program in ("fastapi", "hypercorn", "granian") else "application"
        target = f"{module}:{name or self.options.get('callable', default)}{'()' if 'factory' in self.options else ''}"
        return target if TARGET.fullmatch(target) else ""

    def number(self, option: str) -> int | None:
        value = self.options.get(option, "")
        return int(value) if re.fullmatch(r"[1-9]\d{0,2}", value) else None

    @property
    def replaced(self) -> list[str]:
        """Returns the options that the site's own settings replace. gunicorn's timeout becomes the spec's."""
        names = [name for name in self.options if OF_SITE.fullmatch(name)]
        return [name for name in names if (self.program, name) != ("gunicorn", "timeout")]

    @property
    def untranslated(self) -> list[str]:
        """Returns the options that `wsgi` or `asgi` would lose."""
        names = [name for name in self.options if name not in TRANSLATED and not OF_SITE.fullmatch(name)]
        worker_class = self.options.get("worker-class", "gthread")
        if not re.fullmatch(r"gthread|uvicorn(\.workers|_worker)\.Uvicorn(H11)?Worker", worker_class):
            names.append("worker-class")
        if "threads" in self.options and not self.number("threads"):
            names.append("threads")
        if self.options.get("interface", "asgi") not in ("asgi", "wsgi"):
            names.append("interface")
        return [*names, *self.arguments[:-1]]

    def add_configuration(self, options: dict[str, str]) -> None:
        """Adds the options of a file, which count after those of the line."""
        self.options.pop("config", None)
        self.options.pop("ini", None)
        for name, value in options.items():
            self.options.setdefault(SYNONYMS.get(name, name), value)


def read_server_line(command: str) -> ServerLine | None:
    """Returns None unless the command starts a known server, and does nothing else."""
    steps = steps_of(command)
    words = words_of(steps[0].text.removeprefix("exec ")) if len(steps) == 1 else []
    if words[1:2] == ["-m"] and words[0].startswith("python"):
        words = words[2:]
    if words[:2] == ["fastapi", "run"]:
        del words[1]
    if not words or words[0] not in KINDS:
        return None
    line = ServerLine(words[0])
    for name, value in _options(words[1:]):
        if not name:
            line.arguments.append(value)
        else:
            line.options[SYNONYMS.get(name, name)] = value
    return line


def _options(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yields each option with its value, and each argument with an empty name."""
    rest = list(words)
    while rest:
        word = rest.pop(0)
        if word.startswith("--"):
            name, _, value = word[2:].partition("=")
        elif word.startswith("-") and word != "-":
            name, value = SHORT.get(word[1], word[1]), word[2:].removeprefix("=")
        else:
            name, value = "", word
        if name and not value and not FLAGS.fullmatch(name) and rest and not rest[0].startswith("--"):
            value = rest.pop(0)
        yield name, value


def gunicorn_options(tree: ast.Module) -> dict[str, str]:
    """Returns the options of gunicorn.conf.py. A computed value is `$`, like a variable on a command line."""
    options = {}
    for statement in tree.body:
        match statement:
            case ast.Assign([ast.Name(name)], value):
                options[name.replace("_", "-")] = literal(value) or "$"
            case ast.Import() | ast.ImportFrom() | ast.Expr(ast.Constant()):
                pass
            case _:
                options[HOOKS] = ""
    return options


def uwsgi_options(text: str) -> dict[str, str]:
    """Returns the options of uWSGI's file that decide what it serves, and who gets it."""
    names = r"module|wsgi-file|callable|threads|chdir|env|mount|route[\w-]*|gevent"
    return dict(re.findall(rf"(?m)^[ \t]*({names})[ \t]*=[ \t]*(.*\S)", text))
