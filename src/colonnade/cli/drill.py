"""`colonnade drill`: breaks the site under load, and says with numbers whether it survived."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from random import SystemRandom
from typing import Annotated

import typer

from colonnade.cli.common.completion import drill_names
from colonnade.cli.common.given_options import with_given_options
from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.lab import spec_of
from colonnade.drill.applicable import is_applicable, is_promised, spares_the_others
from colonnade.drill.campaign import Run, faults_of, run_all
from colonnade.drill.capacity import run as capacity
from colonnade.drill.capacity.answer import Capacity
from colonnade.drill.capacity.report import capacity_document, capacity_page
from colonnade.drill.catalogue import CATALOGUE, FIRST_DRILLS
from colonnade.drill.definition import Drill
from colonnade.drill.error_budget import USUAL
from colonnade.drill.judgement.outcome import Campaign, Outcome
from colonnade.drill.judgement.verdict import Verdict
from colonnade.drill.preconditions import no_requirement, require_healthy_site
from colonnade.drill.report import recorded
from colonnade.drill.report.document import as_document
from colonnade.drill.report.html import as_html
from colonnade.drill.report.text import as_text
from colonnade.drill.target import DrillTarget
from colonnade.errors import Exit, UserError
from colonnade.lab.sudo import obtain_root
from colonnade.model.fault import Fault
from colonnade.model.site import Role
from colonnade.model.sizes import SIZE, size_in_bytes
from colonnade.observe.html.text import clean
from colonnade.spec.checks.problems import nearest

NamesArgument = Annotated[
    list[str],
    typer.Argument(help="drills of `colonnade drill list`, or all", autocompletion=drill_names, show_default=False),
]
SeedOption = Annotated[int | None, typer.Option("--seed", help="seed of the random choice of servers")]
RunsOption = Annotated[int, typer.Option("--runs", min=1, max=100, help="how often each drill is run")]
AnywayOption = Annotated[bool, typer.Option("--anyway", help="run even if the site is degraded")]
ProductionOption = Annotated[
    str, typer.Option("--on-production", metavar="SITE", help="run on a site in production: repeat its name")
]
HoldOption = Annotated[
    float | None,
    typer.Option(
        "--hold", metavar="SECONDS", min=1, max=600, help="how long the fault lasts; default: the drill's own"
    ),
]
BudgetOption = Annotated[
    float | None,
    typer.Option(
        "--error-budget",
        metavar="PERCENT",
        min=0,
        max=100,
        help=f"share of requests that may fail within seconds before the drill ends; {USUAL:g} in production",
    ),
]
DataOption = Annotated[
    str | None,
    typer.Option("--data", metavar="SIZE", help="in the lab: fill the database, like 2G, and add a bulk writer"),
]
ReportOption = Annotated[
    Path | None,
    typer.Option("--report", metavar="FOLDER", help="for report.html and report.json; default: beside the spec"),
]

app = typer.Typer(help="Inject faults under load, and check the outcome.", no_args_is_help=True)


@app.command("list")
def list_drills(file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None) -> None:
    """List all drills, and which of them this site can run. Begin with the first five."""
    target = drill_target(open_session(file, environment))
    faults = faults_of(target)
    applying = {drill.name for drill in CATALOGUE if _applies(drill, faults, target)}
    lines = {
        drill.name: f"{' ' if drill.name in applying else '-'} {drill.name:<24} {drill.title}" for drill in CATALOGUE
    }
    for name in [name for name in FIRST_DRILLS if name in applying][:5]:
        print(lines.pop(name))
    print("", *lines.values(), sep="\n")
    print(f"  {capacity.NAME:<24} {capacity.TITLE}")
    print("\n- does not apply here")


@app.command("run")
def run_drills(
    names: NamesArgument,
    file: FileOption = DEFAULT_FILE,
    environment: EnvironmentOption = None,
    seed: SeedOption = None,
    runs: RunsOption = 1,
    hold: HoldOption = None,
    data: DataOption = None,
    error_budget: BudgetOption = None,
    anyway: AnywayOption = False,
    on_production: ProductionOption = "",
    output: OutputOption = "text",
    report: ReportOption = None,
) -> None:
    """Run drills. Exits 1 if one fails or is inconclusive."""
    session = open_session(file, environment)
    target = drill_target(session)
    _require_permission(target, on_production)
    first = SystemRandom().randrange(10_000) if seed is None else seed
    require = no_requirement if anyway else require_healthy_site
    if capacity.NAME in names:
        _require_alone(
            names, {"--runs": runs != 1 or None, "--hold": hold, "--data": data, "--error-budget": error_budget}
        )
        _obtain_machines(target)
        measured = asyncio.run(capacity.measure_capacity(target, session.loaded.listed, first, log, require))
        _report_capacity(measured, report or _new_folder(session), output)
        raise typer.Exit(Exit.OK if measured.verdict is Verdict.PASS else Exit.FAILED)
    drills = [drill if hold is None else drill.held(hold) for drill in selected_drills(names, target)]
    if data is not None:
        drills = [replace(drill, data=_data_size(data, target)) for drill in drills]
    budget = USUAL if error_budget is None and not target.lab else error_budget
    planned = [Run(drill, first + number, budget) for drill in drills for number in range(runs)]
    folder = report or _new_folder(session)
    ended: list[Outcome] = []
    _obtain_machines(target)
    try:
        asyncio.run(run_all(target, planned, log, require, ended.append))
    finally:
        # Also after Ctrl-C: drills that have ended are reported.
        campaign = Campaign(tuple(ended))
        if ended:
            _report_campaign(campaign, folder, output)
    raise typer.Exit(Exit.OK if campaign.verdict is Verdict.PASS else Exit.FAILED)


def _obtain_machines(target: DrillTarget) -> None:
    """Lets sudo ask for its password before the load begins."""
    if target.lab:
        obtain_root(log)


def drill_target(session: Session) -> DrillTarget:
    """Returns what a drill needs to know of the session's site and its lab."""
    design = session.known_design()
    loaded = session.loaded
    lab = spec_of(session) if loaded.is_lab else None
    words = ("-f", str(loaded.path), *(("-e", loaded.environment) if loaded.environment else ()))
    return DrillTarget(design.layout, loaded.state, words, lab)


def selected_drills(names: list[str], target: DrillTarget) -> list[Drill]:
    """Returns the drills with these names. `all` means those that apply, and that the site is meant to pass."""
    faults = faults_of(target)
    if names == ["all"]:
        return [drill for drill in CATALOGUE if _applies(drill, faults, target) and is_promised(drill, target.site)]
    drills = {drill.name: drill for drill in CATALOGUE}
    for name in names:
        if name not in drills:
            raise UserError(
                name, "there is no such drill", nearest(name, [*drills, capacity.NAME]), exit_code=Exit.USAGE
            )
        if not _applies(drills[name], faults, target):
            raise UserError(name, f"does not apply to {target.site.name}", "colonnade drill list", exit_code=Exit.USAGE)
    return [drills[name] for name in names]


def _require_alone(names: list[str], options: Mapping[str, object]) -> None:
    """Refuses other drills and options beside `capacity`. `options` are None where they were not given."""
    others = [name for name in names if name != capacity.NAME]
    others += [option for option, value in options.items() if value is not None]
    if others:
        problem = f"does not go with {', '.join(others)}"
        raise UserError(capacity.NAME, problem, "colonnade drill run capacity", exit_code=Exit.USAGE)


def _new_folder(session: Session) -> Path:
    """Returns the path of a folder for this run's reports, named after the time."""
    return session.loaded.state / "drills" / datetime.now(UTC).strftime("%Y%m%d-%H%M%S")


def _data_size(text: str, target: DrillTarget) -> int:
    """Parses `--data` into bytes. Raises UserError outside the lab, or if the disks have too little room."""
    if not re.fullmatch(SIZE, text) or text[-1].isdigit():
        raise UserError(f"--data {text}", "expected a size", "--data 500M, or --data 2G", exit_code=Exit.USAGE)
    if not target.lab:
        raise UserError("--data", "would fill the disks of a site in production", "-e lab", exit_code=Exit.USAGE)
    size = size_in_bytes(text)
    # Its WAL and the writer's copy need room too.
    most = min(target.layout.size(server).database_disk for server in target.site.with_role(Role.DB)) * 3 // 10
    if size > most:
        problem = f"the disks have room for {most >> 20}M"
        raise UserError(f"--data {text}", problem, "use less", exit_code=Exit.USAGE)
    return size


def _applies(drill: Drill, faults: Iterable[Fault], target: DrillTarget) -> bool:
    """Returns whether the drill can run on this target. Outside the lab it must spare the other servers."""
    return (target.lab is not None or spares_the_others(drill)) and is_applicable(drill, faults, target.site)


def _require_permission(target: DrillTarget, typed: str) -> None:
    """Raises unless the target is a lab, or the operator has typed the site's name."""
    if target.lab or typed == target.site.name:
        return
    problem = f"{target.site.name} is not a lab" if not typed else f"this is {target.site.name}, not {typed}"
    hint = f"try it in the lab first: colonnade drill run -e lab …; or --on-production {target.site.name}"
    raise UserError("", f"{problem}: no fault was injected", hint, exit_code=Exit.NEEDS_CONFIRMATION)


def _report_campaign(campaign: Campaign, folder: Path, output: str) -> None:
    """Writes the report's files into the folder, and prints the result."""
    _write_report(campaign, folder)
    print_json(as_document(campaign)) if output == "json" else print(with_given_options(as_text(campaign)))
    log(f"report: {folder / 'report.html'}")


def _report_capacity(measured: Capacity, folder: Path, output: str) -> None:
    """Prints the result, and writes the report's files into the folder."""
    document = capacity_document(measured)
    if output == "json":
        print_json(document)
    else:
        print(with_given_options(clean(measured.sentence)))
    _write_pages(folder, capacity_page(measured), document)
    log(f"report: {folder / 'report.html'}")


def _write_report(campaign: Campaign, folder: Path) -> None:
    _write_pages(folder, as_html(campaign), as_document(campaign))
    for outcome in campaign.outcomes:
        (folder / recorded.file_name(outcome)).write_bytes(recorded.as_lines(outcome))


def _write_pages(folder: Path, page: str, document: Mapping[str, object]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "report.html").write_text(page)
    (folder / "report.json").write_text(json.dumps(document, indent=1))
