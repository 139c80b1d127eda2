"""The command. Each verb is one file; only the verb that is asked for is imported."""

from __future__ import annotations

import ast
import codecs
import gc
import locale
import os
import re
import sys
import warnings
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, NoReturn

import typer
from typer.core import TyperGroup

from colonnade.cli.common.given_options import remember, verb_first, with_given_options
from colonnade.cli.common.habits import counterpart_error, follow_as_option, help_as_option
from colonnade.cli.common.recorded_commands import client_name, event_text
from colonnade.cli.output.terminal_text import visible_lines
from colonnade.errors import Exit, UserError
from colonnade.model.verbs import TOPICS, VERBS
from colonnade.operations.commands import May, connects, find_command
from colonnade.version import VERSION

if TYPE_CHECKING:
    from typer._click import Command, Context, HelpFormatter, Parameter


class CommandList(TyperGroup):
    """Typer's own list has one heading, and cuts summaries at the end of the line."""

    def __init__(self, **settings: Any) -> None:
        super().__init__(**settings)
        for name, command in self.commands.items():
            _hide_python_types(command)
            if May.PASS_OPTIONS not in find_command([name])[1] and not isinstance(command, TyperGroup):
                _accept_yes(command)

    def format_commands(self, ctx: Context, formatter: HelpFormatter) -> None:
        topics = {"Commands": self.commands} if ctx.parent else TOPICS
        width = max(map(len, self.commands))
        for topic, names in topics.items():
            rows = [(name.ljust(width), self._summary(name)) for name in names if name in self.commands]
            if rows:
                with formatter.section(topic):
                    formatter.write_dl(rows)

    def _summary(self, name: str) -> str:
        return re.split(r"(?<=\.)\s", self.commands[name].help or "", maxsplit=1)[0]


def _accept_yes(command: Command) -> None:
    """Lets a command that never asks ignore `--yes`, so that a script can give it to every command."""
    if not any("--yes" in parameter.opts for parameter in command.params):
        command.params.append(_ignored_yes())


@cache
def _ignored_yes() -> Parameter:
    """Returns a hidden option `--yes` that is accepted and has no effect."""
    app = typer.Typer(add_completion=False)

    @app.command()
    def ignore(yes: Annotated[bool, typer.Option("-y", "--yes", hidden=True)] = False) -> None:
        """Typer makes options only of a function's parameters."""

    (option,) = typer.main.get_command(app).params
    option.expose_value = False
    return option


def _hide_python_types(command: Command) -> None:
    """Removes types such as `<list[str]>` from the help of a command. Choices stay."""
    for parameter in command.params:
        record = parameter.get_help_record
        parameter.get_help_record = partial(_without_type, record)  # type: ignore[method-assign]


def _without_type(record: Callable[[Context], tuple[str, str] | None], ctx: Context) -> tuple[str, str] | None:
    """Returns the option's help row, with its type replaced by N or VALUE, or removed."""
    if not (row := record(ctx)):
        return None
    name = re.sub(r"<(int|float)( range)?>", "N", row[0])
    return re.sub(r" <[^|]*>", " VALUE" if name.startswith("-") else "", name), row[1]


def build(verbs: dict[str, str], *, list_only: bool = False) -> typer.Typer:
    """Builds the command line with these verbs. With `list_only` no verb is imported, and no verb can be run."""
    app = typer.Typer(
        name="colonnade",
        cls=CommandList,
        help="High availability for a web app on a few plain Debian servers, from one file.",
        epilog="Begin with `colonnade init`. `colonnade COMMAND --help` has the options of a command.",
        no_args_is_help=True,
        context_settings={"help_option_names": ["-h", "--help"]},
        add_completion=len(verbs) > 1,
        pretty_exceptions_enable=False,
        rich_markup_mode=None,
    )
    for verb, target in verbs.items():
        module, _, name = target.partition(":")
        if list_only:
            app.command(verb, help=read_help(module, name))(lambda: None)
            continue
        function = getattr(import_module(f"colonnade.cli.{module}"), name)
        if isinstance(function, typer.Typer):
            app.add_typer(function, name=verb, cls=CommandList)
        else:
            app.command(verb)(function)
    # With a single command Typer would drop its name.
    app.callback()(_before)
    return app


def _version(show_version: bool) -> None:
    """Prints the version and exits, if `--version` was given."""
    if show_version:
        typer.echo(f"colonnade {VERSION}")
        raise typer.Exit


def _before(
    _: Annotated[bool, typer.Option("--version", help="Print the version.", is_eager=True, callback=_version)] = False,
) -> None:
    """High availability for a web app on a few plain Debian servers, from one file."""


def _restart_in_utf8() -> None:
    """Starts the command again in Python's UTF-8 mode, unless the locale is UTF-8 already.

    That mode covers files, pipes, arguments and file names at once, and can be chosen only at Python's start.
    """
    if sys.flags.utf8_mode or codecs.lookup(locale.getencoding()).name == "utf-8":
        return
    arguments = sys.argv[1:]
    # A program that calls main() with arguments of its own must not be started again.
    if arguments and sys.orig_argv[-len(arguments) :] == arguments:
        os.execv(sys.executable, [sys.executable, "-X", "utf8", *sys.orig_argv[1:]])  # noqa: S606


def main() -> None:
    """Runs the command line. Errors become one clear line and an exit code, never a traceback."""
    _restart_in_utf8()
    # A start creates 75,000 objects or more, and no garbage worth collecting: the default of 700 costs a tenth of it.
    gc.set_threshold(250_000)
    # pydantic would search all installed packages for plugins, and show them the secrets that it validates.
    os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
    # asyncssh 2.24 supports DSA keys, which cryptography 51 calls deprecated. colonnade creates none.
    warnings.filterwarnings("ignore", "DSA is deprecated", module="asyncssh")
    sys.argv[1:] = follow_as_option(help_as_option(verb_first(sys.argv[1:])))
    remember(sys.argv[1:])
    name = next((word for word in sys.argv[1:] if not word.startswith("-")), "")
    if name not in VERBS:
        if error := counterpart_error(name):
            _print_error(error)
            _exit(error.exit_code)
        # --help, --version or a mistake. Only a shell's completion needs the options of all verbs.
        _exit(run(VERBS, list_only="_COLONNADE_COMPLETE" not in os.environ))
    _connect_warnings()
    if connects(sys.argv[1:]):
        _guard_site()
    # Here, not above: as in _connect_warnings.
    from colonnade.cli.output.at_work import shown_at_work

    command, may = find_command(sys.argv[1:])
    with shown_at_work(command, may_prompt=May.PROMPT in may):
        code = _run_with_event(name)
    _exit(code)


def _run_with_event(verb: str) -> int:
    """Runs the verb. If it is one for `colonnade events`, the servers that it reaches record it."""
    # Here, not above: as in _connect_warnings.
    from colonnade.remote import command_event

    if (text := event_text(sys.argv[1:])) is None:
        return run({verb: VERBS[verb]})
    event = command_event.current = command_event.CommandEvent(text, client_name())
    code: int = Exit.FAILED
    try:
        code = run({verb: VERBS[verb]})
    finally:
        command_event.current = None
        with suppress(KeyboardInterrupt):
            # A command that has failed has said why.
            if (problem := event.end(int(code))) and not code:
                print(f"warning: the servers have not recorded this command: {problem}", file=sys.stderr)
    return code


def _connect_warnings() -> None:
    """Installs the hook that reports slow logins."""
    # Here, not above: with asyncio they would double the time of --help.
    from colonnade.cli.output.live_area import print_progress
    from colonnade.model.progress import server_lines
    from colonnade.remote import waiting

    waiting.on_slow_login = server_lines(print_progress)


def _guard_site() -> None:
    """Notes that the command will connect, and has its first login check the site's version and role."""
    # Here, not above: as in _connect_warnings.
    from colonnade.cli.common import session, site_guard
    from colonnade.remote import first_login

    session.will_connect = True
    first_login.checks.append(partial(site_guard.check_site, sys.argv[1:]))


def _exit(code: int) -> NoReturn:
    """Flushes the output and exits at once.

    Python would first take apart all that it has loaded, which costs another tenth of a second.
    """
    try:
        sys.stdout.flush()
        sys.stderr.flush()
    except BrokenPipeError:
        # The reader of the pipe has ended.
        code = code or Exit.FAILED
    os._exit(code)


def run(verbs: dict[str, str], *, list_only: bool = False) -> int:
    """Loads these verbs and obeys the command line: the exit code."""
    try:
        # Typer hands back the code of a typer.Exit instead of raising it.
        code: int = build(verbs, list_only=list_only)(standalone_mode=False) or Exit.OK
    except UserError as error:
        _print_error(error)
        return error.exit_code
    except SystemExit as end:
        # A verb that has said all there is to say.
        return int(end.code or Exit.OK)
    except (KeyboardInterrupt, typer.Abort):
        code = Exit.INTERRUPTED
    except Exception as error:
        return _usage(error)
    # Typer makes this code of a KeyboardInterrupt.
    if code == Exit.INTERRUPTED:
        # A terminal has echoed ^C.
        new_line = "\n" if sys.stderr.isatty() else ""
        print(f"{new_line}interrupted: run the same command again to finish", file=sys.stderr)
    return code


def _print_error(error: UserError) -> None:
    """Prints the error. It may quote an app or a server, whose output must not steer the terminal."""
    print(visible_lines(with_given_options(f"error: {error}")), file=sys.stderr)


def _usage(error: Exception) -> int:
    """Prints a usage error of Typer or a lost connection, and returns the exit status.

    Any other error is a defect, and is raised again with its traceback.
    """
    if type(error).__module__.startswith("asyncssh"):
        print(f"error: the connection to a server was lost: {error}\n  try: run the command again", file=sys.stderr)
        return Exit.UNREACHABLE
    show = getattr(error, "show", None)
    if show is None:
        raise error
    show()
    return Exit.USAGE


def read_help(module: str, name: str) -> str:
    """Reads the help of a function or a sub-app under colonnade.cli from its source.

    Importing all commands would take a second.
    """
    source = (Path(__file__).parent / f"{module}.py").read_text()
    for node in ast.parse(source).body:
        match node:
            case ast.FunctionDef() if node.name == name:
                return ast.get_docstring(node) or ""
            case ast.Assign([ast.Name(target)], ast.Call(keywords=keywords)) if target == name:
                return next(str(ast.literal_eval(keyword.value)) for keyword in keywords if keyword.arg == "help")
    raise LookupError(f"colonnade.cli.{module} has no {name}")
