"""`colonnade explain KEY`: what a key of the spec means."""

from __future__ import annotations

from typing import Annotated

import typer

from colonnade.spec.tables import schema


def explain(
    key: Annotated[str, typer.Argument(help="Such as balance.algorithm; default: list all tables.")] = "",
) -> None:
    """Explain a key of colonnade.toml: meaning, type, default."""
    typer.echo(schema.explain(key))
