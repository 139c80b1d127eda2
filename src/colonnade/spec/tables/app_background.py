"""An app's processes and jobs in a spec."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Field

from colonnade.components.shared.spec_table import Table
from colonnade.spec.tables.values import CALENDAR, NAME, Line, one_or_more

ServerNames = Annotated[
    tuple[Annotated[str, Field(pattern=NAME)], ...],
    Field(min_length=1),
    BeforeValidator(one_or_more, json_schema_input_type=str | list[str]),
]


class ProcessTable(Table):
    """A process beside the workers: its command in quotes, or a table."""

    command: Line = Field(examples=["celery -A shop worker"], description="command that runs all the time")
    count: int = Field(default=1, ge=1, le=64, description="instances on each of its servers")
    servers: ServerNames | None = Field(
        default=None, examples=[["w1", "w2"]], description="app servers that run it; the workers' servers when not set"
    )
    once: bool = Field(
        default=False,
        description="whether only one of its servers runs it at a time, and another when that one is lost",
    )
    drain: int | None = Field(
        default=None,
        ge=1,
        le=86400,
        examples=[3600],
        description="seconds it has to finish its work after SIGTERM; the app's drain when not set",
    )
    overlap: bool = Field(
        default=True, description="whether it may start on a server while its predecessor there is still finishing"
    )
    settle: int = Field(
        default=10,
        ge=0,
        le=600,
        description="seconds it must stay up, or the change goes back; 0 for a command that is meant to exit often",
    )


class JobTable(Table):
    """A command that runs at points in time, once for the site."""

    command: Line = Field(examples=["python -m shop.cleanup"], description="command that runs and ends")
    at: str = Field(
        pattern=CALENDAR,
        examples=["*-*-* 03:00"],
        description="when, as systemd.time(7) has it; UTC where it names no other zone",
    )
    limit: int = Field(default=86400, ge=1, le=31 * 86400, description="seconds after which a run is ended")
    servers: ServerNames | None = Field(
        default=None,
        examples=[["w1", "w2"]],
        description="app servers of which one runs it; the workers' servers when not set",
    )
