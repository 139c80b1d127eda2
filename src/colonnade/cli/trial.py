"""`colonnade try`: runs the apps on one throwaway server, and reports what they lack."""

from __future__ import annotations

import asyncio
import logging
import os
import shlex
import signal
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from typing import Annotated

import typer

from colonnade.cli.common.app_option import AppOption
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, FileOption, OutputOption, YesOption
from colonnade.cli.common.session import log, print_json, terminal
from colonnade.cli.output.at_work import end_at_work
from colonnade.cli.output.trial import as_document, fact_text, set_up_progress, summary
from colonnade.cli.trial_offers import advice_of_check, decide, require_known_keys
from colonnade.errors import Exit, UserError
from colonnade.operations.operator import Operator
from colonnade.remote.terminal import on_terminal
from colonnade.spec import Loaded, load
from colonnade.spec.environments import LAB
from colonnade.trial.facts.errors import LOG
from colonnade.trial.report import Report
from colonnade.trial.server import Target, find_host
from colonnade.trial.site import state_of
from colonnade.trial.spec_writer import SpecWriter
from colonnade.trial.trial import Trial, only_trial, run_command

HostOption = Annotated[
    str | None,
    typer.Option("--on", metavar="HOST", help="use this empty Debian 13 server, as HOST or USER@HOST, through SSH"),
]
KeepOption = Annotated[
    bool, typer.Option("--keep", help="keep the machine and its database, until a `try` without this option ends")
]
StayOption = Annotated[bool, typer.Option("--stay", help="go on after the first round, also without a terminal")]
RunOption = Annotated[
    str | None, typer.Option("--run", metavar="COMMAND", help="run a shell command in the trial that is running")
]
FixOption = Annotated[
    bool, typer.Option("--fix", help="write advised lines into the spec, except those that open access or place data")
]
AcceptOption = Annotated[
    list[str] | None,
    typer.Option("--accept", metavar="KEY", help="write the advised lines for such a key too, like writable or egress"),
]


def try_apps(
    file: FileOption = DEFAULT_FILE,
    on: HostOption = None,
    keep: KeepOption = False,
    stay: StayOption = False,
    run: RunOption = None,
    app: AppOption = None,
    yes: YesOption = False,
    output: OutputOption = "text",
    fix: FixOption = False,
    accept: AcceptOption = None,
) -> None:
    """Run the apps on one throwaway server, and report what they lack. Calls sudo, unless --on is given."""
    spec, operator = load(file, LAB), replace(terminal(), apply_progress=partial(set_up_progress, log))
    if run is not None:
        session = _running(spec, on, operator).session(spec, operator)
        raise typer.Exit(asyncio.run(run_command(session, app, run)))
    if app:
        raise UserError("--app", "it belongs to --run: a trial has all apps", "leave it out", exit_code=Exit.USAGE)
    require_known_keys(accept or ())
    is_interactive = on_terminal() and output == "text"
    accepts = partial(decide, fix=fix, accepted_keys=accept or (), can_ask=is_interactive)
    writer = SpecWriter(accepts, advice_of_check, log)
    show = log if output == "json" else _print
    report = Report(lambda entry, is_new: show(fact_text(entry, is_new)))
    command = shlex.join(["colonnade", "try", *(("--on", on) if on else ())])
    # It would warn of each answer that a browser or the tunnel no longer reads.
    logging.getLogger("asyncio").setLevel(logging.ERROR)
    # The machine is deleted also when the terminal is closed.
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with only_trial(spec), _server(spec, on, operator, keep=keep, yes=yes) as target:
        trial = Trial(spec, target, operator, report, command, writer)
        asyncio.run(_until_stopped(trial, stays=stay or is_interactive))
    path = os.path.relpath(state_of(spec) / LOG)
    if output == "json":
        print_json(as_document(report, path, writer.written))
    else:
        print(with_given_options(summary(report, path, writer.written)))
    if not trial.has_ended_round and not report.open:
        raise typer.Exit(Exit.INTERRUPTED)
    if report.open:
        raise typer.Exit(Exit.FAILED)


def _print(text: str) -> None:
    print(with_given_options(text), flush=True)


async def _until_stopped(trial: Trial, *, stays: bool) -> None:
    """Runs the trial until it ends, or until SIGINT, SIGTERM or SIGHUP cancels it."""
    if stays:
        end_at_work()
    running = asyncio.ensure_future(trial.run(stays=stays))
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, running.cancel)
    with suppress(asyncio.CancelledError):
        await running


def _server(
    spec: Loaded, on: str | None, operator: Operator, *, keep: bool, yes: bool
) -> AbstractContextManager[Target]:
    """Returns a context manager for the trial's server: the host `on`, or else a throwaway machine."""
    if on is not None:
        return nullcontext(asyncio.run(find_host(on, spec, operator, may_begin=True, yes=yes)))
    # Here, not above: the lab needs Linux, and --on does not.
    from colonnade.trial.machine import throwaway_machine

    return throwaway_machine(spec, operator, keep=keep)


def _running(spec: Loaded, on: str | None, operator: Operator) -> Target:
    """Returns the server of a trial that has begun: the host `on`, or else the running machine."""
    if on is not None:
        return asyncio.run(find_host(on, spec, operator, may_begin=False))
    # Here, not above: as in _server.
    from colonnade.trial.machine import running_machine

    return running_machine(spec)
