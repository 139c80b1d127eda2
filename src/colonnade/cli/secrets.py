"""`colonnade secrets`: the encrypted file beside the spec, the values in it, and who can open it."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli.common.confirmation import confirm
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.rotate import rotate
from colonnade.errors import Exit, UserError
from colonnade.spec import load
from colonnade.spec.loading import Loaded
from colonnade.spec.secrets import operator_key as keyring
from colonnade.spec.secrets import operators
from colonnade.spec.secrets import store as secrets
from colonnade.spec.secrets.commands import pull_secrets
from colonnade.spec.secrets.importing import left_out, lines_for_spec, secret_names
from colonnade.spec.user_text import STDIN, read_stdin, read_text, read_value_from_stdin

Name = Annotated[str, typer.Argument(help="Name of the secret, as the spec has it.")]

app = typer.Typer(no_args_is_help=True, help="Manage the encrypted values that the spec refers to by name.")


@app.command("set")
def set_(
    name: Name,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    replace_passphrase: Annotated[
        bool,
        typer.Option("--replace-passphrase", help="Replace BACKUP_PASSPHRASE, which opens the backups."),
    ] = False,
) -> None:
    """Set a secret, from a hidden prompt or from stdin: never from the command line, which others can see."""
    loaded = load(file, environment)
    secrets.set_secret(loaded, name, _value(name), replace_passphrase=replace_passphrase)
    typer.echo(f"{name} is set in {_file(loaded)}", err=True)
    _log_next_step(loaded, [name])


@app.command()
def get(name: Name, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Print the value of a secret."""
    # typer.echo would remove escape codes from the value.
    print(secrets.get_secret(load(file, environment), name), flush=True)


@app.command("import")
def import_(
    source: Annotated[
        Path, typer.Argument(metavar="FILE", help="A .env file, or the output of `heroku config`; - for stdin.")
    ],
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
) -> None:
    """Set secrets from a .env file or from `heroku config`, and print the names that the spec must list."""
    # These take longer to load than other verbs of `secrets` take.
    from colonnade.design.mail_ports import closed_mail_ports
    from colonnade.spec.secrets.config_vars import read_values

    loaded = load(file, environment)
    values = read_values(*_read_source(source))
    for name, secret in secret_names(loaded, values).items():
        values[secret] = values.pop(name)
        _log(f"{name} is imported as {secret}: env in the spec sets it to ${{{secret}}}")
    reasons = left_out(loaded, values)
    values = {name: value for name, value in values.items() if name not in reasons}
    for name, reason in reasons.items():
        _log(f"{name} is left out: {reason}")
    if not values:
        raise UserError(
            str(source), "no variable is left to import", "to set a secret anyway: colonnade secrets set NAME"
        )
    for text in closed_mail_ports(loaded.site, values):
        _log(f"warning: {text}")
    present = secrets.stored_values(loaded)
    if replaced := [name for name, value in values.items() if present.get(name, value) != value]:
        _confirmation(yes)(f"{_file(loaded)} has other values for {', '.join(replaced)}. Replace them?")
    changed = secrets.set_secrets(loaded, values)
    _log_results(loaded, {name: name in changed for name in values})


@app.command()
def pull(
    names: Annotated[list[str] | None, typer.Argument(help="Names of secrets; all of [secrets] without any.")] = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
) -> None:
    """Set secrets to what their commands in [secrets] print, such as `op read`."""
    loaded = load(file, environment)
    _log_results(loaded, pull_secrets(loaded, names or (), _confirmation(yes)))


@app.command("list")
def list_(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Print the names of the secrets that are set."""
    for name in secrets.list_names(load(file, environment)):
        typer.echo(name)


@app.command()
def unset(name: Name, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Delete a secret."""
    loaded = load(file, environment)
    secrets.unset_secret(loaded, name)
    typer.echo(f"{name} is no longer in {_file(loaded)}", err=True)


@app.command()
def key() -> None:
    """Print your public key, for a colleague's `secrets share`. It is made on first use."""
    typer.echo(keyring.public_key())


@app.command()
def share(
    key: Annotated[str, typer.Argument(help="Your colleague's public key, age1…")],
    name: Annotated[str, typer.Argument(help="Your colleague's name, for the list of operators.")] = "",
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
) -> None:
    """Encrypt the file for a colleague too, who then gets it from you or from version control."""
    loaded = load(file, environment)
    operators.share(loaded, key, name)
    typer.echo(f"{name or key} can open {_file(loaded)} as it is now: commit it, or send it", err=True)


@app.command()
def unshare(
    who: Annotated[str, typer.Argument(metavar="NAME|KEY", help="The operator's name or public key.")],
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    yes: YesOption = False,
) -> None:
    """Encrypt the file for the other operators alone."""
    loaded = load(file, environment)
    key = operators.key_of(loaded, who)
    if key == keyring.public_key() and not yes:
        confirm(f"This is your own key: you will not be able to open {_file(loaded)}. Continue?")
    name = operators.operators(loaded)[key]
    operators.unshare(loaded, key)
    typer.echo(f"{name or key} cannot open {_file(loaded)} from now on, but can still open older copies.", err=True)
    _log("Replace what is in them: colonnade secrets rotate all, then the values that you have set")


@app.command("operators")
def operators_(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Print who can open the file: public keys and names."""
    for key, name in operators.operators(load(file, environment)).items():
        typer.echo(f"{key}  {name}")


app.command()(rotate)


@app.command()
def merge(
    other: Annotated[
        Path | None, typer.Argument(metavar="[FILE]", help="The other copy. Without it, git's conflict is resolved.")
    ] = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    keep: Annotated[
        list[str] | None, typer.Option(metavar="NAME", help="Both copies have changed NAME: keep this file's value.")
    ] = None,
    take: Annotated[
        list[str] | None, typer.Option(metavar="NAME", help="Both copies have changed NAME: take the other's value.")
    ] = None,
) -> None:
    """Merge a colleague's changes into the secrets file, after a conflict in git or from another copy."""
    # Encryption takes longer to load than --help takes.
    from colonnade.spec.secrets.merge import Choices
    from colonnade.spec.secrets.merge_file import merge_file

    if both := sorted({*(keep or ())} & {*(take or ())}):
        raise UserError(both[0], "is given with --keep and with --take", "choose one copy", exit_code=Exit.USAGE)
    loaded = load(file, environment)
    for line in merge_file(loaded, other, Choices(keep or (), take or ())):
        _log(line)
    commit = "commit it" if other else "git add it, finish git's merge or rebase"
    _log(f"{_file(loaded)} has the changes of both copies: {commit}, and run colonnade apply")


@app.command("accept-older")
def accept_older(
    file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, yes: YesOption = False
) -> None:
    """Make this file valid although the servers have seen a newer one: for when the newer one is lost."""
    # SSH takes most of the time that other verbs of `secrets` would take.
    from colonnade.cli.common.session import open_session
    from colonnade.operations.rotate.accept_older import accept_older

    asyncio.run(accept_older(open_session(file, environment), yes=yes))


def _value(name: str) -> str:
    """Reads a secret's value from a hidden prompt, or from standard input."""
    if sys.stdin.isatty():
        return str(typer.prompt(name, hide_input=True, confirmation_prompt=True, err=True))
    try:
        return read_value_from_stdin()
    except UserError as error:
        hint = f"{error.hint}; encode binary data, for example with base64"
        raise UserError(error.where, f"{name}: the value is {error.problem}", hint) from None


def _read_source(source: Path) -> tuple[str, str]:
    """Return the text of a file or of stdin, and its name in errors."""
    if str(source) == "-":
        return read_stdin(), STDIN
    try:
        return read_text(source), str(source)
    except OSError as error:
        raise UserError(str(source), f"cannot be read: {error.strerror}", "give a file, or - for stdin") from None


def _confirmation(yes: bool) -> Callable[[str], None]:
    """Return a function that asks, unless the operator has agreed. Without a terminal it prints the question."""

    def ask(question: str) -> None:
        if yes:
            return
        if not sys.stdin.isatty():
            _log(question)
        confirm(question)

    return ask


def _log_results(loaded: Loaded, has_changed: Mapping[str, bool]) -> None:
    for name, is_new in has_changed.items():
        _log(f"{name} is {'set' if is_new else 'unchanged'} in {_file(loaded)}")
    if any(has_changed.values()) or has_changed.keys() - secrets.named_secrets(loaded):
        _log_next_step(loaded, has_changed)


def _log_next_step(loaded: Loaded, names: Collection[str]) -> None:
    if lines := list(lines_for_spec(loaded, names)):
        _log(f"An app gets only the secrets that it lists. In {loaded.path.name}, write:")
        typer.echo("\n".join(f"  {line}" for line in lines), err=True)
    _log("To make the change live, run: colonnade apply")


def _log(text: str) -> None:
    """Prints a message to standard error, with the site's options added to suggested commands."""
    typer.echo(with_given_options(text), err=True)


def _file(loaded: Loaded) -> str:
    """Returns the secrets file's path relative to the spec. The lab's file has the same name, in another folder."""
    return os.path.relpath(loaded.secrets_path, loaded.path.parent)
