"""What `status` lists of workers, processes and jobs, and a developer's verdict."""

from dataclasses import replace
from datetime import datetime

from colonnade.cli.output.programs import programs_text
from colonnade.model.app import Process
from colonnade.observe.app_verdict import judge_app
from colonnade.observe.programs import Programs
from colonnade.onhost.steps.app_programs import describe_units
from tests.sites import example

APP = replace(example("trio").apps[0], stopped=(Process("mail", "x", count=0),))
BOOT = datetime(2026, 1, 15, 12, 0).timestamp()
METRICS = "".join(
    f'colonnade_job_{result}_timestamp_seconds{{app="web",name="colonnade-web-tidy"}} {BOOT + seconds}\n'
    for result, seconds in (("success", 60), ("failure", 120), ("due", 3600))
)


def unit(state="active", minutes=1, **values):
    started = {"ExecMainStartTimestampMonotonic": str(minutes * 60_000_000), "NRestarts": "0"}
    return {"ActiveState": state, "SubState": "", "StatusText": "", "MemoryCurrent": "5000000", **started, **values}


def listed(paused=(), **servers):
    def programs(units):
        shown = {f"colonnade-web{name}.service": values for name, values in units.items()}
        services = [name for name in shown if "-run" not in name]
        return describe_units(services, shown, {"colonnade-web-tidy": BOOT + 3600}, METRICS, paused, BOOT)

    return Programs([APP], tuple((name, program) for name, units in servers.items() for program in programs(units)))


def test_each_program_has_one_row_for_all_its_copies():
    programs = listed(
        a={
            "@1": unit("inactive"),
            "@1b": unit(NRestarts="2"),
            "-bot@1": unit(StatusText="standby"),
            "-tidy": unit("failed"),
        },
        b={
            "@1": unit(minutes=5),
            "-bot@1": unit(StatusText="running"),
            "-bot@1-run": unit(minutes=7, MemoryCurrent="80000000"),
            "-queue@1": unit("activating", SubState="auto-restart", NRestarts="9"),
        },
    )
    assert [" ".join(line.split()) for line in programs_text(programs).splitlines() if "web." in line] == [
        "web.workers 2 running a, b 2026-01-15 12:05 2 9.5 MB",
        "web.bot 1 running, 1 standing by b 2026-01-15 12:07 0 76.3 MB",
        "web.queue 1 restarting b 9",
        "web.mail scaled to 0",
        "web.tidy waiting a failed 2026-01-15 12:02 2026-01-15 13:00",
    ]
    assert judge_app(APP, programs, None, []) == (
        "degraded",
        [
            "the last run of tidy has failed: colonnade logs --unit colonnade-web-tidy",
            "b: colonnade-web-queue@1: restarting",
        ],
    )


def test_a_pause_is_no_failure_of_a_process():
    programs = listed(["web"], a={"@1": unit(), "-queue@1": unit("inactive"), "-tidy": unit("inactive")})
    assert [program["state"] for _, program in programs.listed] == ["running", "paused", "paused"]


def test_an_app_without_a_worker_is_down_only_if_all_servers_have_answered():
    assert judge_app(APP, listed(a={"@1": unit()}), None, []) == ("serving", [])
    assert judge_app(APP, listed(a={"@1": unit("failed")}), None, [])[0] == "down"
    assert judge_app(APP, listed(a={"@1": unit("failed")}), None, ["b: no answer"])[0] == "unknown"
