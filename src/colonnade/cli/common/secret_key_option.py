"""The option of the commands that replace all generated secrets."""

from __future__ import annotations

from typing import Annotated

import typer

from colonnade.spec.secrets.contents import KeyChoice

SecretKeyOption = Annotated[
    KeyChoice | None,
    typer.Option(
        "--secret-key",
        help="Replace each app's SECRET_KEY too, or keep it for apps that encrypt stored data with it.",
        show_default=False,
    ),
]
