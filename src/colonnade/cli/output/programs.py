"""The workers, processes and jobs of apps, as a table of `status` and as its JSON."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any

from colonnade.cli.output.detached import iso_time
from colonnade.cli.output.live_area import columns
from colonnade.model.app import App
from colonnade.model.plurals import first_few
from colonnade.observe.programs import Programs
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.app_programs import Program

HEADINGS = ("WORKERS AND PROCESSES", "STATE", "ON", "SINCE", "RESTARTS", "MEMORY")
JOB_HEADINGS = ("JOBS", "STATE", "ON", "LAST RUN", "NEXT RUN")
MOST_SERVERS = 6

Copies = Sequence[tuple[str, Program]]
"""The copies of one program, with their servers."""


def programs_text(programs: Programs) -> str:
    """Returns the paragraphs that follow a status, or an empty string."""
    rows, job_rows = list[Sequence[str]](), list[Sequence[str]]()
    for app in programs.apps:
        for name, copies in _by_name(programs, app):
            if copies[0][1]["kind"] == "job":
                job_rows.append((name, *_job_cells(copies)))
            else:
                rows.append((name, *_cells(copies)))
        rows += [(f"{app.spec_name}.{process.name}", "scaled to 0", "", "", "", "") for process in app.stopped]
    tables = [columns([headings, *rest]) for headings, rest in ((HEADINGS, rows), (JOB_HEADINGS, job_rows)) if rest]
    text = "".join("\n" + "".join(f"\n  {line}" for line in table) for table in tables)
    return text + "".join(f"\n? {failure.where}: {failure.problem}" for failure in programs.failures)


def _by_name(programs: Programs, app: App) -> Iterator[tuple[str, Copies]]:
    """Yields the app's workers, and then each process and job, by the name that `scale` takes."""
    copies: dict[str, list[tuple[str, Program]]] = {}
    for server, program in programs.listed:
        if program["app"] == app.name:
            copies.setdefault(program["name"], []).append((server, program))
    for name in sorted(copies):
        yield f"{app.spec_name}.{name or 'workers'}", copies[name]


def _cells(copies: Copies) -> tuple[str, ...]:
    """Sums up all copies. The time is that of the latest start."""
    programs = [program for _, program in copies]
    states = Counter(program["state"] for program in programs)
    memory = sum(program["memory"] or 0 for program in programs)
    return (
        ", ".join(f"{count} {state}" for state, count in sorted(states.items())),
        _servers([copy for copy in copies if copy[1]["since"]] or copies),
        _local_time(max(program["since"] or 0 for program in programs)),
        str(sum(program["restarts"] for program in programs)),
        format_size(memory) if memory else "",
    )


def _job_cells(copies: Copies) -> tuple[str, ...]:
    """Describes a job. Each of its servers has a timer, and knows the runs of all."""
    jobs, running = [job for _, job in copies], [copy for copy in copies if copy[1]["state"] == "running"]
    succeeded, failed = max(job["succeeded"] or 0 for job in jobs), max(job["failed"] or 0 for job in jobs)
    last = f"{'failed' if failed > succeeded else 'succeeded'} {_local_time(max(succeeded, failed))}"
    return (
        "running" if running else jobs[0]["state"],
        _servers(running or copies),
        last if succeeded or failed else "none yet",
        _local_time(min(filter(None, (job["next_run"] for job in jobs)), default=0)),
    )


def _servers(copies: Copies) -> str:
    return first_few(list(dict.fromkeys(server for server, _ in copies)), MOST_SERVERS)


def _local_time(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds):%Y-%m-%d %H:%M}" if seconds else ""


def program_documents(programs: Programs) -> list[dict[str, Any]]:
    """Returns each copy on each server for the JSON of `status`."""
    spec_names = {app.name: app.spec_name for app in programs.apps}
    return [
        {
            "app": spec_names[program["app"]],
            "kind": program["kind"],
            "name": program["name"],
            "server": server,
            "unit": program["unit"],
            "state": program["state"],
            "since": iso_time(program["since"]),
            "restarts": program["restarts"],
            "memory_bytes": program["memory"],
            "last_success": iso_time(program["succeeded"]),
            "last_failure": iso_time(program["failed"]),
            "next_run": iso_time(program["next_run"]),
        }
        for server, program in programs.listed
    ]
