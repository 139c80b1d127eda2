"""`colonnade operators`: a colleague joins the spec's `[operators]`, or is removed from the site."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli.common.completion import operator_names
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.secret_key_option import SecretKeyOption
from colonnade.errors import Exit, UserError
from colonnade.model.operator_keys import OperatorKeys
from colonnade.spec.operators import operator_line
from colonnade.spec.secrets.operator_key import public_key
from colonnade.spec.tables.operators import public_ssh_key
from colonnade.spec.tables.values import OPERATOR, RULES
from colonnade.spec.user_text import read_text

# Where ssh-keygen writes a key, for each type.
USUAL_KEYS = ("id_ed25519", "id_ed25519_sk", "id_ecdsa", "id_ecdsa_sk", "id_rsa")

app = typer.Typer(no_args_is_help=True, help="Join a site's operators, or remove an operator.")


@app.command()
def line(
    name: Annotated[str, typer.Argument(help="Your name in the spec and in `colonnade events`.")],
    ssh_key: Annotated[
        Path | None, typer.Option("--ssh-key", metavar="FILE", help="your public SSH key, if it is not ~/.ssh/id_*.pub")
    ] = None,
) -> None:
    """Print your line for [operators]. An operator adds it to the spec, and applies."""
    if not re.fullmatch(OPERATOR, name):
        raise UserError(name, f"expected {RULES[OPERATOR]}", "colonnade operators line anna", exit_code=Exit.USAGE)
    print(operator_line(OperatorKeys(name, _read_ssh_key(ssh_key or _usual_key()), public_key())))


@app.command()
def remove(
    name: Annotated[str, typer.Argument(autocompletion=operator_names, help="The name in [operators].")],
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    secret_key: SecretKeyOption = None,
    yes: YesOption = False,
) -> None:
    """Remove an operator's keys and logins, and replace all generated secrets. Lists what to change by hand."""
    # SSH and the design take most of the time that `line` would take.
    from colonnade.cli.common.session import open_session
    from colonnade.operations.remove_operator import remove_operator

    steps = asyncio.run(remove_operator(open_session(file, environment), name, secret_key=secret_key, yes=yes))
    print(f"{name} is removed, and the generated secrets are new. Left to do by hand:")
    print(with_given_options("\n".join(f"- {step}" for step in steps)))


def _usual_key() -> Path:
    """Returns the first public key in ~/.ssh with a usual name. Raises UserError if there is none."""
    for name in USUAL_KEYS:
        if (path := Path.home() / ".ssh" / f"{name}.pub").exists():
            return path
    hint = "make a key with ssh-keygen, or name its .pub file with --ssh-key"
    raise UserError("~/.ssh", "has no public key with a usual name, such as id_ed25519.pub", hint)


def _read_ssh_key(path: Path) -> str:
    try:
        key = public_ssh_key(read_text(path))
    except OSError as error:
        raise UserError(str(path), f"cannot be read: {error.strerror}", "name a .pub file with --ssh-key") from None
    if not key:
        raise UserError(str(path), "expected one public SSH key", "name the file that ends in .pub, with --ssh-key")
    return key
