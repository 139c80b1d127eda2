"""`colonnade secrets rotate`: new secrets on a serving site, while the old ones are still valid."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.completion import app_names
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.secret_key_option import SecretKeyOption
from colonnade.spec.secrets.contents import Secret

KindArgument = Annotated[Secret, typer.Argument(metavar="KIND", help="What to replace, see above.", show_choices=False)]
AppArgument = Annotated[
    str | None,
    typer.Argument(
        metavar="APP", autocompletion=app_names, help="Which app, where the site has several.", show_default=False
    ),
]
NowOption = Annotated[
    bool,
    typer.Option(
        "--now", help="Revoke the old secrets immediately, although jobs and sessions may use them: for a leak."
    ),
]


def rotate(
    kind: KindArgument,
    app: AppArgument = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    secret_key: SecretKeyOption = None,
    now: NowOption = False,
    yes: YesOption = False,
) -> None:
    """Replace secrets on the serving site. The old ones are valid until all servers have the new ones.

    \b
    KIND      replaces
    database  an app's database password
    cache     an app's cache password
    key       an app's SECRET_KEY; the former one is in SECRET_KEY_FALLBACKS for two weeks
    ca        the site's CA and all its certificates
    all       everything that colonnade generated; needs --secret-key

    No operator loses access by this command. To lock a person or a computer out, use `operators remove`.
    """
    # SSH and the design take most of the time that other verbs of `secrets` would take.
    from colonnade.cli.common.session import open_session
    from colonnade.operations.rotate import rotate as operation
    from colonnade.operations.rotate.texts import DONE, name

    session = open_session(file, environment)
    rotation = asyncio.run(operation.rotate(session, kind, app, secret_key=secret_key, now=now, yes=yes))
    print(DONE.format(name(rotation)))
