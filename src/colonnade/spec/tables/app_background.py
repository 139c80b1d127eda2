"""An app's processes and jobs in a spec."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.app import StopSignal
from colonnade.model.option_values import one_or_more
from colonnade.spec.tables.values import CALENDAR, NAME, Line

ServerNames = Annotated[
    tuple[Annotated[str, Field(pattern=NAME)], ...],
    Field(min_length=1),
    BeforeValidator(one_or_more, json_schema_input_type=str | list[str]),
]


class ProcessTable(Table):
    """A process beside the workers: its command in quotes, or a table."""

    command: Line = Field(
        examples=["celery -A shop worker"], description="The command of the process, which runs all the time."
    )
    count: int = Field(
        default=1, ge=0, le=64, description="The number of copies of the process on each of its servers. 0 stops it."
    )
    servers: ServerNames | None = Field(
        default=None,
        examples=[["w1", "w2"]],
        description="The app servers that run the process. Without the key, the process runs on the same servers as "
        "the workers.",
    )
    once: bool | None = Field(
        default=None,
        examples=[True],
        description="Whether only one server runs the process at a time. If that server is lost, another server "
        "starts the process. The default is true for a scheduler, such as Celery beat, and otherwise false.",
    )
    drain: int | None = Field(
        default=None,
        ge=1,
        le=86400,
        examples=[3600],
        description="The seconds that the process has to finish its work after its `stop_signal`. The default is "
        "an hour. The app's `drain` applies instead if the spec sets it, with `once`, and without `overlap`.",
    )
    stop_signal: StopSignal | None = Field(
        default=None,
        examples=["SIGQUIT"],
        description="The signal that asks the process to finish its work and exit. The default is `SIGINT` for Huey, "
        "and otherwise `SIGTERM`. Resque needs `SIGQUIT`.",
    )
    restart_after_failover: bool | None = Field(
        default=None,
        examples=[False],
        description="Whether the process restarts gracefully after a failover. Without the key, the app's "
        "`restart_after_failover` applies.",
    )
    health: Line | None = Field(
        default=None,
        examples=["find $COLONNADE_TMP/alive -mmin -2 | grep -q ."],
        description="The command that exits with 0 while the process works. It runs every 20 seconds, with the "
        "process's `/tmp` in `$COLONNADE_TMP`. A copy that has passed before restarts after three failures in a row.",
    )
    overlap: bool = Field(
        default=True,
        description="Whether a new copy of the process may start while the old copy on that server is still finishing.",
    )
    settle: int = Field(
        default=10,
        ge=0,
        le=600,
        description="The seconds that a new process must stay up, or the change is rolled back. Use 0 for a command "
        "that is meant to exit often.",
    )


class JobTable(Table):
    """A command that runs at points in time, once for the site."""

    command: Line = Field(
        examples=["python -m shop.cleanup"],
        description="The command of the job, which runs once at each scheduled time.",
    )
    at: str = Field(
        pattern=CALENDAR,
        examples=["*-*-* 03:00"],
        description="The schedule of the job, as a calendar event of systemd.time(7). Times are in UTC unless the "
        "schedule names a zone.",
    )
    limit: int = Field(
        default=86400, ge=1, le=31 * 86400, description="The seconds after which a run of the job is stopped."
    )
    servers: ServerNames | None = Field(
        default=None,
        examples=[["w1", "w2"]],
        description="The app servers that may run the job. Each run is on one server. Without the key, the job uses "
        "the same servers as the workers.",
    )
