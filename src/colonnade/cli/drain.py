"""`colonnade drain` and `undrain`: a server gets no new work until it is undrained."""

from __future__ import annotations

import asyncio
from typing import Annotated

import typer

from colonnade.cli.common.completion import server_names
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, YesOption
from colonnade.cli.common.session import open_session
from colonnade.errors import Exit, UserError
from colonnade.operations import drain as operation
from colonnade.operations.try_mover import try_mover

NameArgument = Annotated[str, typer.Argument(metavar="SERVER", autocompletion=server_names, show_default=False)]
OptionalName = Annotated[str | None, typer.Argument(metavar="SERVER", autocompletion=server_names, show_default=False)]
TestMoverOption = Annotated[
    bool,
    typer.Option("--test-mover", help="drain the load balancers in turn, until each has had the provider's address"),
]
WithinOption = Annotated[
    int, typer.Option("--within", metavar="SECONDS", min=0, help="how long to wait for in-flight requests")
]


def drain(
    name: OptionalName = None,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    within: WithinOption = 60,
    test_mover: TestMoverOption = False,
    yes: YesOption = False,
) -> None:
    """Take a server out of rotation. It gets no new requests, in-flight requests finish, and its primaries move."""
    if bool(name) == test_mover:
        problem = "expected either SERVER or --test-mover"
        raise UserError("drain", problem, "colonnade drain --help", exit_code=Exit.USAGE)
    if not name:
        asyncio.run(try_mover(open_session(file, environment), yes=yes))
        print("each load balancer can take the provider's address")
        return
    asyncio.run(operation.drain(open_session(file, environment), name, within))
    print(with_given_options(f"{name} is drained, until: colonnade undrain {name}"))


def undrain(name: NameArgument, file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """Put a server back into rotation."""
    asyncio.run(operation.undrain(open_session(file, environment), name))
    print(f"{name} is in rotation")
