"""A deploy key on a site of many servers: all that a deploy asks is granted, and nothing else is."""

from __future__ import annotations

import asyncio
import json
import os
import re
import subprocess
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any

import asyncssh
import pytest

from colonnade.components.deploy_keys import ROOT, SERVE, authorized_keys, resources
from colonnade.components.deploy_keys.grant import grant
from colonnade.design import lay_out
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.drain import HOLD_SECONDS
from colonnade.model.layout import Layout
from colonnade.model.resources import ARCHIVES, File
from colonnade.model.site import Role
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.programs.deploy_keys.deploy_requests import checked
from colonnade.operations.deploy.access.deploy_key import VARIABLE, require_same_terms, take_deploy_key
from colonnade.operations.deploy.access.key_servers import KeyServers
from colonnade.operations.deploy.releases import Releases
from colonnade.operations.opening.run_record import recorded_run, write_event
from colonnade.operations.operator import Operator
from colonnade.remote.connection import KeyRemote
from colonnade.remote.fleet import Fleet
from colonnade.spec import load
from tests.operations.deploy.bench import Bench
from tests.operations.deploy.fleet import FakeRemote, FakeTalk
from tests.sites import RENTED, VAULT, designed

KEY = asyncssh.generate_private_key("ssh-ed25519")
PUBLIC = KEY.export_public_key().decode().strip()
LAYOUT = designed("guestbook").layout
APP = replace(LAYOUT.site.apps[0], deploy_keys=(PUBLIC,))
RELEASE, LAYER = "a" * 12, "b" * 16


def granted(server: str, app: App = APP, layout: Layout = LAYOUT) -> Any:
    return json.loads(json.dumps(grant(layout, layout.site.by_name[server], app)))


@cache
def require_shell(script: str) -> None:
    subprocess.run(["sh", "-nc", script], check=True)


class Guarded(KeyRemote):
    """A server of the bench behind its grant."""

    def __init__(self, behind: FakeRemote, app: App, layout: Layout = LAYOUT) -> None:
        vars(self).update(server=behind.server, behind=behind, grant=granted(behind.server.name, app, layout))

    @asynccontextmanager
    async def borrow_agent(self, words: str) -> AsyncIterator[Any]:
        yield FakeTalk(self._answer)

    async def feed(self, words: str, head: bytes, source: Path | Iterator[bytes], sent: Callable[[int], None]) -> Any:
        rest = await asyncio.to_thread(source.read_bytes) if isinstance(source, Path) else b""
        return 0, self._answer(head + rest), b""

    def _answer(self, stdin: bytes) -> bytes:
        line, _, rest = stdin.partition(b"\n")
        sent = json.loads(line)
        call = checked(self.grant, sent)
        if sent["verb"] != "step":
            return self.behind.answer(call, rest)
        require_shell(*call.args)
        world, web, action = self.behind.world, self.server.name, sent["name"].split()[0]
        world.step(f"{web}: {sent['name']} {sent['argument']}".strip())
        workers = re.findall(r"app-web/(\S+?)(?:[.]http)? state", call.args[0])
        if action == "undrain":
            world.undrain(web, workers)
        elif action == "hold":
            world.drain(web, workers, HOLD_SECONDS, is_hold=True)
        elif action == "drain":
            world.drain(web, workers, float(sent["argument"] or "inf"))
        return b""


@dataclass
class KeyBench(Bench):
    @property
    def release(self) -> Releases:
        fleet = Fleet({name: Guarded(remote, self.app) for name, remote in self.world.fleet.remotes.items()})
        servers = KeyServers(Layout(LAYOUT.site, VAULT, {}), fleet, self.app)
        return Releases(servers, VAULT.ca_cert, self.said.append, self.folder.parent / "cache")


def test_deploys_and_rollbacks_pass_the_grants_of_all_servers(bench: Bench) -> None:
    bench = KeyBench(bench.world, bench.folder, replace(bench.app, canary=1), [])
    first = bench.deploy()
    bench.write(main="x")
    assert bench.world.serving(bench.deploy())
    for web in ("web1", "web2"):
        steps = [f"{web}: hold app2 1", f"{web}: hold app2 1", f"{web}: undrain app2 1", f"{web}: drain app2 0 90"]
        assert [line for line in bench.world.log if line in steps] == steps
    assert bench.rollback() == first
    assert [line["number"] for line in asyncio.run(bench.release.servers.survey()).history] == [1, 2, 3]
    bench.write(crash="")
    with pytest.raises(UserError, match="keeps exiting"):
        bench.deploy()
    assert bench.world.serving(first)


def test_a_release_that_becomes_live_anew_is_migrated_again(bench: Bench) -> None:
    bench = KeyBench(bench.world, bench.folder, bench.app, [])
    bench.deploy()
    bench.write(main="x")
    bench.deploy()
    bench.rollback()
    assert bench.world.machines["app1"].migrations == 2
    assert bench.world.serving(bench.deploy())
    assert bench.world.machines["app1"].migrations == 3


@pytest.mark.parametrize("verb", ["deploy", "rollback"])
def test_monitors_take_the_runs_of_its_own_app_only(bench: Bench, verb: str) -> None:
    monitor = replace(bench.world.fleet.remotes["app1"], server=LAYOUT.site.by_name["mon1"])
    fleet = Fleet({"mon1": Guarded(monitor, APP)})

    async def fail(app: str) -> None:
        async with recorded_run(LAYOUT.site, fleet, verb, f"release {RELEASE}", app=app):
            raise UserError("app1", 'no table "größe" in C:\\')

    with pytest.raises(UserError, match="no table"):
        asyncio.run(fail("web"))
    assert [line.split()[1] for line in bench.world.log] == ["record", "event"]
    with pytest.raises(Failed, match="is not an argument of event"):
        asyncio.run(write_event(LAYOUT.site, fleet, verb, f"{verb} shop"))


@pytest.mark.parametrize(
    ("server", "sent", "reason"),
    [
        ("app1", {"verb": "apply", "steps": []}, "cannot ask this server for 'apply'"),
        ("app1", {"verb": "release", "op": "survey", "modules": [["release", ""]]}, "cannot send code"),
        ("app1", {"verb": "release", "op": "survey", "app": "shop"}, "is for web, not for 'shop'"),
        ("app1", {"verb": "release", "op": "unmigrated"}, "cannot ask for 'unmigrated'"),
        ("app1", {"verb": "release", "op": "why", "units": ["ssh.service"]}, "not this app's workers"),
        ("app1", {"verb": "release", "op": "point", "links": {"current": "../../shop"}}, "is not a release"),
        ("app1", {"verb": "release", "op": "point", "links": {"../shop/current": RELEASE}}, "is not a link"),
        ("app1", {"verb": "release", "op": "fill", "kind": "app", "name": "../x"}, "is not a layer"),
        (
            "app1",
            {"verb": "release", "op": "place", "release": RELEASE, "layers": {"migrate.log": LAYER}},
            "not a part",
        ),
        ("app1", {"verb": "migrate", "release": RELEASE, "limit": 601}, "not a number from 0 to 600"),
        ("web1", {"verb": "migrate"}, "cannot ask this server for 'migrate'"),
        ("web1", {"verb": "step", "name": "drain app1 0", "argument": "1; id"}, "is not an argument"),
        ("web1", {"verb": "step", "name": "id", "argument": ""}, "cannot ask this server for 'id'"),
        ("app1", {"verb": "pages"}, "cannot ask this server for 'pages'"),
        ("lb1", {"verb": "pages", "requests": [["/admin", {}]]}, "not a page of this app's health gate"),
        ("lb1", {"verb": "pages", "requests": [["/", {"X-Colonnade-Worker": "a\r\nb: c"}]]}, "is not a header"),
        ("db1", {"verb": "release", "op": "survey"}, "cannot ask this server for 'release'"),
    ],
)
def test_what_a_deploy_does_not_need_is_refused(server: str, sent: dict[str, Any], reason: str) -> None:
    with pytest.raises(Failed, match=reason):
        checked(granted(server), sent)


def test_the_server_chooses_command_and_account_of_a_migration() -> None:
    sent = {"verb": "migrate", "release": RELEASE, "limit": 9, "start": True, "seen": 0, "shown": 0}
    own = {"command": ["id"], "properties": ["User=root"], "reports": "/etc/hosts"}
    request = checked(granted("app1"), {**sent, **own, "unit": own})
    assert request.args == checked(granted("app1"), sent).args
    assert {"User=app-web", f"WorkingDirectory=/srv/colonnade/web/releases/{RELEASE}/app"} < {
        *request.args[2]["properties"]
    }


def test_the_server_chooses_the_host_and_the_headers_of_the_health_gate() -> None:
    asked = {"X-Colonnade-Worker": ":app1-1", "Cookie": "a"}
    headers = {"X-Colonnade-Worker": f"{VAULT.password('gate')}:app1-1"}
    sent = {"verb": "pages", "host": "other.test", "requests": [["/", asked]], "seconds": 3}
    assert checked(granted("lb1"), sent).args == (LAYOUT.site.host_of(APP), [("/", headers)], 3)


def test_a_key_learns_no_password_and_no_grant_has_that_of_the_edge() -> None:
    grants = {server.name: granted(server.name) for server in LAYOUT.site.servers}
    assert [name for name, it in grants.items() if VAULT.password("gate") in json.dumps(it)] == ["lb1", "lb2"]
    assert {key for it in grants.values() for key in it["hello"]} == {"protocol", "terms", "ca_certs"}
    assert VAULT.password("edge") not in json.dumps(grants)


def test_the_installed_program_runs_by_itself(tmp_path: Path) -> None:
    layout = replace(LAYOUT, site=replace(LAYOUT.site, apps=(APP,)))
    for file in resources(layout, layout.site.by_name["app1"]):
        if isinstance(file, File) and file.path.startswith((ROOT, ARCHIVES)):
            path = tmp_path / file.path.removeprefix(f"{ROOT}/").removeprefix(f"{ARCHIVES}/")
            path.parent.mkdir(parents=True, exist_ok=True)
            is_launcher = file.path == SERVE
            path.write_bytes(file.data.replace(ARCHIVES.encode(), bytes(tmp_path)) if is_launcher else file.data)
            path.chmod(file.mode)
    stdin = '{"verb": "hello", "more": true}\nid\n'
    done = subprocess.run([tmp_path / "serve", "web"], input=stdin, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (
        1,
        "refused: this is not a request of a deploy or a rollback\n",
    )
    require_same_terms(layout.site, APP, "app1", json.loads(done.stdout))
    with pytest.raises(UserError, match=r"differs from the applied one in apps\.web\.workers"):
        require_same_terms(layout.site, replace(APP, workers=7), "app1", json.loads(done.stdout))


def spec(folder: Path, key: str = f"{PUBLIC} ci") -> Path:
    apps = f'[apps.web]\npath = "."\ncommand = "x"\ndeploy_keys = ["{key}"]\n'
    apps += '[apps.api]\npath = "."\ncommand = "x"\nprefix = "/api"\n'
    path = folder / "colonnade.toml"
    path.write_text(f'name = "shop"\ndomain = "shop.example.com"\n{RENTED}\n[ssh]\nvia = "lb"\n{apps}')
    return path


def test_only_balancers_forward_the_key_and_only_to_sshd(tmp_path: Path) -> None:
    site = load(spec(tmp_path)).site
    layout, forced = lay_out(site, VAULT, {}), f'restrict,command="{ROOT}/login web"'
    lines = {role: authorized_keys(layout, site.with_role(role)[0], site.apps[0]).splitlines()[1] for role in Role}
    assert lines[Role.APP] == f"{forced} {PUBLIC}"
    private = ",".join(f'permitopen="10.0.0.{host}:22"' for host in (21, 22, 23))
    assert lines[Role.LB] == f"{forced},port-forwarding,{private} {PUBLIC}"


def test_the_spec_takes_no_options_before_a_key(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="expected a public key"):
        load(spec(tmp_path, f"pty {PUBLIC}"))


def test_the_key_leaves_the_environment_and_selects_its_apps(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(VARIABLE, KEY.export_private_key().decode())
    key = take_deploy_key(spec(tmp_path), None, Operator())
    assert key and VARIABLE not in os.environ
    assert key.app(None).name == "web"
    with pytest.raises(UserError, match=r"not among the deploy_keys of \[apps.api\]"):
        key.apps("api")


def test_the_variable_can_name_the_file_of_the_key(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "key").write_bytes(KEY.export_private_key())
    monkeypatch.setenv(VARIABLE, str(tmp_path / "key"))
    key = take_deploy_key(spec(tmp_path), None, Operator())
    assert key and key.app(None).name == "web"


@pytest.mark.parametrize(
    ("text", "problem"), [("", "it is empty"), (PUBLIC, "expected a private SSH key")], ids=["empty", "public"]
)
def test_a_variable_without_a_key_is_an_error(
    text: str, problem: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(VARIABLE, text)
    with pytest.raises(UserError, match=problem):
        take_deploy_key(spec(tmp_path), None, Operator())
