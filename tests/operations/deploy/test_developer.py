"""What a server lets a developer do. tests/lab/test_developer.py has the working day on machines."""

from __future__ import annotations

import asyncio
import json
import os
import shlex
import subprocess
import sys
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from colonnade.components.app.api import command_unit
from colonnade.components.deploy_keys import LOGIN, authorized_keys, resources, sudo_rules
from colonnade.components.deploy_keys.developer_grant import developer_grant
from colonnade.model.app import App, Job, Process
from colonnade.model.developers import Developer
from colonnade.model.layout import Layout
from colonnade.model.resources import ARCHIVES, File
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.developer_keys import ROOT, SERVE
from colonnade.onhost.programs.deploy_keys import deploy_key, deploy_requests, developer_commands
from colonnade.onhost.programs.deploy_keys.developer_requests import checked, checked_command_line
from colonnade.onhost.programs.deploy_keys.grant import Person
from colonnade.operations.deploy.access.developer_exec import best_server, exec_line
from colonnade.operations.deploy.access.key_servers import KeyServers
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.deploy.restart import restart_app
from colonnade.operations.opening.run_record import recorded_run, write_event
from colonnade.remote.fleet import Fleet
from tests.operations.deploy import test_deploy_key as of_key
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.test_deploy_key import LAYOUT, PUBLIC, Guarded, granted
from tests.sites import VAULT

ANNA = Developer("anna", asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode().strip())
PERSON = Person("anna", ANNA.fingerprint)
APP = replace(of_key.APP, developers=(ANNA,), jobs=(Job("report", "x", "daily UTC", 60),))
RUN, DETACHED = "c" * 16, "colonnade-web-detached-4f0c1a"


def more(server: str, app: App = APP) -> Any:
    return json.loads(json.dumps(developer_grant(LAYOUT.site.by_name[server], app)))


def call_of(server: str, sent: dict[str, Any]) -> Any:
    return checked(granted(server, APP), more(server), PERSON, sent)


@dataclass
class DeveloperBench(Bench):
    @property
    def release(self) -> Releases:
        fleet = Fleet({name: Guarded(remote, self.app) for name, remote in self.world.fleet.remotes.items()})
        servers = KeyServers(Layout(LAYOUT.site, VAULT, {}), fleet, self.app)
        return Releases(servers, VAULT.ca_cert, self.said.append, self.folder.parent / "cache")


@pytest.fixture
def as_anna(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> Bench:
    def check(grant: Any, sent: Any) -> Any:
        return checked(grant, more("app1" if grant["migrate"] else "mon1"), PERSON, sent)

    monkeypatch.setattr(of_key, "checked", check)
    return DeveloperBench(
        bench.world, bench.folder, replace(bench.app, processes=(Process("queue", "x", settle=1),)), []
    )


def test_deploys_rollbacks_and_restarts_pass_the_grants_and_have_the_developers_name(as_anna: Bench) -> None:
    first = as_anna.deploy()
    as_anna.write(main="x")
    as_anna.deploy()
    assert as_anna.rollback() == first
    as_anna.restart()
    asyncio.run(restart_app(as_anna.release, as_anna.release.servers.apps, "queue"))
    assert as_anna.world.serving(first)
    assert {"app2: mark_unfinished", "app2: start_process", "app2: mark_finished"} < set(as_anna.world.log)
    state = asyncio.run(as_anna.release.servers.survey())
    assert {record["who"] for record in (*state.history, *state.kept.values())} == {"anna"}


def test_the_timeline_takes_a_restart_only_under_the_developers_name(as_anna: Bench) -> None:
    monitor = replace(as_anna.world.fleet.remotes["app1"], server=LAYOUT.site.by_name["mon1"])
    fleet = Fleet({"mon1": Guarded(monitor, APP)})

    async def restart() -> None:
        site = replace(LAYOUT.site, access=replace(LAYOUT.site.access, developer="anna"))
        async with recorded_run(site, fleet, "restart", "queue", app="web"):
            pass

    asyncio.run(restart())
    assert [line.split()[1] for line in as_anna.world.log] == ["record", "event"]
    with pytest.raises(Failed, match="is not an argument of event"):
        asyncio.run(write_event(LAYOUT.site, fleet, "restart", "restart web"))


def test_a_command_goes_to_a_server_that_runs_and_never_to_one_that_is_behind(bench: Bench) -> None:
    def best(*drained: str) -> str | None:
        state = asyncio.run(bench.release.servers.survey())
        return best_server(bench.app, replace(state, all=state.all[:2]), drained)

    assert best() is None
    bench.deploy()
    assert (best(), best("app1"), best("app1", "app2")) == ("app1", "app2", "app1")
    bench.world.away.add("app1")
    bench.write(main="x")
    bench.deploy()
    bench.world.away.clear()
    assert best() == best("app2") == "app2"


OF_DEVELOPERS = [
    {"verb": "restart", "op": "mark", "change": "restart-queue"},
    {"verb": "restart", "op": "process", "process": "queue", "command": RUN},
    {"verb": "restart", "op": "kill", "units": ["colonnade-web@1b.service", "colonnade-web-queue@2c.service"]},
    {"verb": "detached", "op": "list"},
    {"verb": "detached", "op": "start", "name": DETACHED, "words": ["id"], "run": RUN},
    {"verb": "detached", "op": "stop", "name": DETACHED},
    {"verb": "status", "op": "programs", "apps": ["web"]},
    {"verb": "step", "name": "clock", "argument": ""},
    {"verb": "event", "run": RUN, "command": "exec -- sh", "client": "", "status": None, "detail": ""},
]


@pytest.mark.parametrize("sent", OF_DEVELOPERS, ids=lambda sent: f"{sent['verb']} {sent.get('op', '')}")
def test_a_deploy_key_of_the_same_app_gains_nothing(sent: dict[str, Any]) -> None:
    assert callable(call_of("app1", sent))
    with pytest.raises(Failed):
        deploy_requests.checked(granted("app1", APP), sent)
    assert granted("app1", APP) == granted("app1", replace(APP, developers=()))


@pytest.mark.parametrize(
    ("server", "sent", "reason"),
    [
        ("app1", {"verb": "apply", "steps": []}, "cannot ask this server for 'apply'"),
        ("app1", {"verb": "detached", "op": "list", "modules": [["detached", ""]]}, "cannot send code"),
        ("app1", {"verb": "detached", "op": "list", "app": "blog"}, "is for web, not for 'blog'"),
        ("app1", {"verb": "detached", "op": "stop", "name": "colonnade-blog-detached-4f0c1a"}, "not a detached"),
        ("app1", {"verb": "detached", "op": "start", "name": "../ssh", "words": ["id"]}, "not a detached"),
        ("app1", {"verb": "detached", "op": "start", "name": DETACHED, "words": "id", "run": RUN}, "expected a"),
        ("app1", {"verb": "detached", "op": "start", "name": DETACHED, "words": [1], "run": RUN}, "not a word"),
        ("db1", {"verb": "detached", "op": "start", "name": DETACHED, "words": ["id"], "run": RUN}, "for 'exec'"),
        ("app1", {"verb": "restart", "op": "mark", "change": "apply"}, "is not a restart"),
        ("app1", {"verb": "restart", "op": "unmark", "change": "restart-/../current"}, "is not a restart"),
        ("app1", {"verb": "restart", "op": "process", "process": "../x"}, "is not a process"),
        ("app1", {"verb": "restart", "op": "kill", "units": ["patroni.service"]}, "not a worker or a process"),
        ("app1", {"verb": "restart", "op": "kill", "units": ["colonnade-blog@1.service"]}, "not a worker"),
        ("app1", {"verb": "restart", "op": "kill", "units": ["colonnade-web-blog.service"]}, "not a worker"),
        ("app1", {"verb": "restart", "op": "kill", "units": ["colonnade-web@blog.service"]}, "not a worker"),
        ("app1", {"verb": "restart", "op": "kill", "units": ["colonnade-web@*.service"]}, "is not a unit"),
        ("db1", {"verb": "restart", "op": "mark", "change": "restart"}, "cannot ask this server for 'restart'"),
        ("app1", {"verb": "status", "op": "paths", "since": 0}, "cannot ask for 'paths'"),
        ("db1", {"verb": "step", "name": "queries", "argument": "0 blog"}, "is not an argument"),
        ("app1", {"verb": "event", "run": RUN, "command": "apply"}, "is not a deploy"),
        ("app1", {"verb": "step", "name": "id", "argument": ""}, "cannot ask this server for 'id'"),
    ],
)
def test_other_requests_are_refused(server: str, sent: dict[str, Any], reason: str) -> None:
    with pytest.raises(Failed, match=reason):
        call_of(server, sent)


@pytest.mark.parametrize(
    ("server", "line", "reason"),
    [
        ("app1", "", "opens no shell"),
        ("app1", "bash", "opens no shell"),
        ("app1", "/usr/lib/openssh/sftp-server", "opens no shell"),
        ("app1", f"colonnade-exec {RUN} --uid=root -- id", "opens no shell"),
        ("app1", f"colonnade-exec {RUN} --pipe --property=User=root -- id", "opens no shell"),
        ("app1", f"colonnade-exec {RUN} --pipe --", "expected a command"),
        ("app1", f"colonnade-exec {RUN} --pipe --job backup", "web has no job 'backup'"),
        ("app1", f"colonnade-exec {RUN} --pipe --job report -- id", "opens no shell"),
        ("app1", "colonnade-exec x --pipe -- id", "is not a run"),
        ("db1", f"colonnade-exec {RUN} --pipe -- psql", "cannot ask this server for 'exec'"),
        ("db1", "colonnade-logs units --unit=colonnade-web@1", "cannot read the log 'units' of this server"),
        ("app1", "colonnade-logs units", "expected a unit"),
        ("app1", "colonnade-logs units --unit=patroni", "is not a unit of web"),
        ("app1", "colonnade-logs units --unit=colonnade-webshop@1", "is not a unit of web"),
        ("app1", "colonnade-logs units --unit=colonnade-*", "is not a unit of web"),
        ("app1", "colonnade-logs units --unit=colonnade-web@1 --vacuum-time=1s", "with '--vacuum-time'"),
        ("app1", "colonnade-logs units --unit=colonnade-web@1 --output=cat", "with '--output'"),
        ("app1", "colonnade-logs units --unit=colonnade-web@1 + _UID=0", "with '\\+'"),
        ("app1", "colonnade-logs units --unit=colonnade-web@1 --lines --root=/", "not a value of --lines"),
        ("web1", "colonnade-logs access /etc/hosts", "with '/etc/hosts'"),
        ("web1", "colonnade-logs requests --unit=ssh", "with '--unit'"),
    ],
)
def test_other_command_lines_are_refused(server: str, line: str, reason: str) -> None:
    with pytest.raises(Failed, match=reason):
        checked_command_line("web", more(server), PERSON, line)


def test_status_and_top_are_about_the_developers_app_whatever_the_request_names() -> None:
    def arguments(server: str, op: str, **sent: Any) -> tuple[Any, ...]:
        return call_of(server, {"verb": "status", "op": op, **sent}).args

    assert arguments("app1", "programs", apps=["blog"]) == (["web"],)
    assert arguments("web1", "results", seconds=60, health_paths={"web": "/up", "blog": ""}) == (60, {"web": "/up"})
    reader, _ = arguments("web1", "paths", reader=["cat", "/etc/hosts"], since=5)
    assert reader == [*more("web1")["logs"]["readers"]["access"], '--grep="app":"web"']


def test_the_server_chooses_the_unit_of_a_command_and_records_it(monkeypatch: pytest.MonkeyPatch) -> None:
    started, events, words = [], [], ["sh", "--property=User=root", ";", "+id", "a 'b'\n"]
    monkeypatch.setattr(developer_commands, "run_attached", lambda unit, *run: started.extend(run))
    monkeypatch.setattr(developer_commands, "run", lambda stop: None)
    monkeypatch.setattr(developer_commands.signal, "signal", lambda *_: None)
    monkeypatch.setattr(developer_commands, "write_event", lambda *event: events.append(event))
    monkeypatch.setattr("colonnade.onhost.steps.live_command.pointed", lambda *_: "a" * 12)
    monkeypatch.setenv("TERM", "xterm\nUser=root")
    checked_command_line("web", more("app1"), PERSON, exec_line(words, terminal=True))()
    options, command = started[: started.index("--")], started[started.index("--") + 1 :]
    assert command == [*command_unit(APP)["start"], *words]
    assert [option for option in options if "User=" in option] == ["--property=User=app-web"]
    assert len([option for option in options if option.startswith("--property")]) > len(command_unit(APP)["properties"])
    assert {"--pty", "--description=sh …"} < set(options) and os.environ["TERM"] == "dumb"
    assert [event[1:] for event in events] == [("exec -- sh …", "", None, "", "web", "anna")]


def test_the_server_names_the_developer_whatever_the_request_says() -> None:
    event = {**OF_DEVELOPERS[-1], "developer": "ben", "deploy_key": "blog"}
    assert call_of("app1", event).args[-2:] == ("web", "anna")
    assert call_of("app1", {"verb": "detached", "op": "stop", "name": DETACHED, "who": "ben"}).args == (
        DETACHED,
        "anna",
    )
    assert call_of("db1", {"verb": "lock", "holder": "ben"}).args[0] == "the developer anna: ben"


def test_only_a_developers_line_allows_a_terminal_and_sudo_allows_only_exact_commands() -> None:
    key, developer = authorized_keys(LAYOUT, LAYOUT.site.by_name["app1"], APP).splitlines()[1:]
    assert key == f'restrict,command="{LOGIN} web" {PUBLIC}'
    assert developer == f'restrict,command="{LOGIN} web {ANNA.fingerprint}",pty {ANNA.ssh_key} anna'
    commands = [line.partition("NOPASSWD: ")[2] for line in sudo_rules(APP).splitlines() if "NOPASSWD" in line]
    assert [*map(shlex.split, commands)] == [[SERVE, "web"], [SERVE, "web", ANNA.fingerprint]]
    assert f"{SERVE} web\n" not in sudo_rules(replace(APP, deploy_keys=()))


@pytest.fixture
def installed(tmp_path: Path) -> Path:
    """Has the files of a web server, below a folder that stands for /etc/colonnade/deploy-keys."""
    layout = replace(LAYOUT, site=replace(LAYOUT.site, apps=(APP,)))
    for file in resources(layout, layout.site.by_name["web1"]):
        if isinstance(file, File) and file.path.startswith((ROOT, ARCHIVES)):
            path = tmp_path / file.path.removeprefix(f"{ROOT}/").removeprefix(f"{ARCHIVES}/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(file.data.replace(ARCHIVES.encode(), bytes(tmp_path)) if file.path == SERVE else file.data)
            path.chmod(file.mode)
    return tmp_path


def give_access_log(installed: Path, *apps: str) -> list[str]:
    """Writes a request of each app into the log that the grant names, and returns the lines."""
    lines = [f'{{"time":{100 + i}.000,"path":"/{app}","app":"{app}"}}' for i, app in enumerate(apps)]
    (installed / "access.log").write_text("".join(f"{line}\n" for line in lines))
    grant_file = installed / "accounts/web/developers.json"
    grant = json.loads(grant_file.read_text())
    reader = "from colonnade.onhost.programs.nginx.read_access_log import main; main()"
    grant["logs"]["readers"]["access"] = [sys.executable, "-c", reader, str(installed / "access.log")]
    grant_file.write_text(json.dumps(grant))
    return lines


def test_a_quiet_log_is_followed_only_while_the_developer_reads(installed: Path) -> None:
    give_access_log(installed, "web")
    variables = {"SSH_ORIGINAL_COMMAND": "colonnade-logs access --follow"}
    with subprocess.Popen(
        [installed / "serve", "web", ANNA.fingerprint], env=variables, stdout=subprocess.PIPE
    ) as serve:
        try:
            assert serve.stdout and b"/web" in serve.stdout.readline()
            serve.stdout.close()
            assert serve.wait(60) == 0
        finally:
            serve.kill()


def test_the_installed_program_sends_only_the_apps_requests_and_none_to_a_deploy_key(installed: Path) -> None:
    lines = give_access_log(installed, "web", "blog", "web")

    def serve(*key: str) -> subprocess.CompletedProcess[str]:
        variables = {"SSH_ORIGINAL_COMMAND": "colonnade-logs access --lines=2"}
        return subprocess.run(
            [installed / "serve", "web", *key], env=variables, input="", capture_output=True, text=True
        )

    assert [json.loads(line)["MESSAGE"] for line in serve(ANNA.fingerprint).stdout.splitlines()] == lines[::2]
    assert serve().stdout == ""
    assert serve("SHA256:other").stderr == "refused: this key is no longer that of a developer of web\n"


def test_a_removed_key_is_refused_while_the_grant_still_has_it(installed: Path, monkeypatch) -> None:
    monkeypatch.setattr(deploy_key.developer_keys, "REMOVED", str(installed / "removed"))
    arguments = ("web", str(installed / "accounts/web"), ANNA.fingerprint, {"verb": "hello"})
    (installed / "removed").write_text(json.dumps({"blog": {ANNA.fingerprint: "anna"}}))
    assert callable(deploy_key.checked(*arguments))
    (installed / "removed").write_text(json.dumps({"web": {ANNA.fingerprint: "anna"}}))
    with pytest.raises(Failed, match="no longer that of a developer"):
        deploy_key.checked(*arguments)
