"""Who keeps work away from whom, and that the shell commands do it: a fake HAProxy records the commands."""

from __future__ import annotations

import json
import os
import re
import socket
import socketserver
import subprocess
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from colonnade.apply.drain.plan import drains_before_stop, drains_of
from colonnade.components.base import PROGRAMS
from colonnade.components.base.leases import (
    drain_script,
    drained_by_operator,
    hold_script,
    lease_unit,
    step_definition,
    undrain_script,
)
from colonnade.components.deploy_keys.grant import DRAIN_STEP
from colonnade.components.keepalived import haproxy_watch
from colonnade.components.local_proxy import CONFIG, DRAINED, SOCKET, worker_drains
from colonnade.components.shared.haproxy_admin import Backend, Member, nothing_in_flight_anywhere
from colonnade.design import design
from colonnade.model.drain import STEP, Drain
from colonnade.model.resources import File
from colonnade.model.site import Role
from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import NEW
from colonnade.onhost.lib.haproxy import ask_haproxy
from colonnade.onhost.steps.candidates import LEASES
from colonnade.onhost.steps.drains import tell_haproxy
from tests.sites import NAMES, VAULT, designed, example, file_of, measured

Shell = Callable[[str], int]
SOCAT = """#!/bin/sh
cat >/dev/null
cat {answer}
exit $(cat {code})
"""


def drains(name: str, server: str) -> list[tuple[str, str, str]]:
    layout = designed(name).layout
    return [(d.component, d.run_on, d.app) for d in drains_of(layout, layout.site.by_name[server])]


def test_each_tier_is_drained_where_its_work_comes_from() -> None:
    assert drains("guestbook", "web1") == [("nginx", "lb1", ""), ("nginx", "lb2", "")]
    assert drains("guestbook", "app2") == [("app", "web1", "web"), ("app", "web2", "web")]
    assert drains("guestbook", "db3") == [("patroni", "app1", ""), ("patroni", "app2", ""), ("patroni", "db3", "")]
    assert drains("guestbook", "lb1") == [("haproxy", "lb1", "")]
    assert drains("guestbook", "mon1") == []


def test_a_server_with_every_role_is_drained_as_each() -> None:
    found = drains("trio", "a")
    assert {component for component, _, _ in found} == {"app", "haproxy", "nginx", "patroni"}
    assert len(found) == 3 + 1 + 3 + 3 + 1


def test_workers_of_before_and_after_a_change_of_tls_are_both_known() -> None:
    site = example("guestbook")
    facts = {name: replace(found, runtimes={"web": "command"}) for name, found in measured(site).items()}
    changing = design(site, VAULT, facts)
    lines = [line.split() for line in file_of(changing, "web1", CONFIG).splitlines() if " app1-1" in line]
    ports = {words[1]: words[2].rpartition(":")[2] for words in lines}
    assert ports == {"app1-1": "8001", "app1-1b": "8051", "app1-1.http": "8448", "app1-1b.http": "8448"}
    assert all("ssl" in words for words in lines)
    assert "/checks.lua app-web:tls\n" in file_of(changing, "web1", CONFIG)
    halfway = design(site, VAULT, facts | {"app2": replace(facts["app2"], runtimes={"web": "python"})})
    assert "/checks.lua\n" in file_of(halfway, "web1", CONFIG)
    (drain, _) = worker_drains(changing.layout, site.by_name["app1"], site.apps[0], generations=(0,))
    assert "app-web/app1-1.http" in drain.drain
    assert "app1-1b" not in drain.drain


@pytest.mark.parametrize(
    ("server", "stopped", "drained"),
    [
        ("web1", "endpoints", {"nginx"}),
        ("app1", "endpoints", {"app"}),
        ("app1", "pgbouncer", {"app"}),
        ("lb1", "keepalived", {"haproxy"}),
        ("app1", "exporters", set()),
    ],
)
def test_components_that_need_a_stopped_one_are_drained(server: str, stopped: str, drained: set[str]) -> None:
    layout = designed("guestbook").layout
    assert {drain.component for drain in drains_before_stop(layout, layout.site.by_name[server], [stopped])} == drained


@pytest.mark.parametrize("name", NAMES)
def test_what_is_drained_stands_in_the_configuration_of_whom_it_is_kept_from(name: str) -> None:
    design = designed(name)
    for server in design.servers.values():
        for drain in drains_of(design.layout, server.server):
            files = [f.content for _, f in design.servers[drain.run_on].all(File) if f.path.endswith("haproxy.cfg")]
            lines = re.findall(r"0 ([\w-]+) 0 ([\w-]+) - 2 8 .* ([01]) 0 - - 0", drain.drain)
            assert len(lines) == drain.drain.count("set server ")
            for backend, member, tls in lines:
                assert any(stands(text, backend, member, tls == "1") for text in files), (drain.run_on, backend, member)


def stands(text: str, backend: str, member: str, tls: bool) -> bool:
    """As itself and with the same TLS: what the line says outlives the drain."""
    section = re.search(rf"^backend {backend}\n((?: .*\n|\n)*)", text, re.M)
    if not section or f"    server {member} " not in section.group(1):
        return False
    lines = re.findall(rf"^    (?:default-server|server {member}) (.*)", section.group(1), re.M)
    return "load-server-state-from-file" in text and tls == any("ssl" in line.split() for line in lines)


def test_no_two_drains_of_a_place_share_a_timer() -> None:
    layout = designed("trio").layout
    every = [drain for server in layout.site.servers for drain in drains_of(layout, server)]
    assert len({(drain.run_on, lease_unit(drain)) for drain in every}) == len(every)


def test_the_drains_of_one_application() -> None:
    layout = designed("guestbook").layout
    server, app = layout.site.with_role(Role.APP)[0], layout.site.apps[0]
    assert len(tuple(worker_drains(layout, server, app))) == 2
    assert tuple(worker_drains(layout, server, replace(app, name="other"))) == ()


@pytest.fixture
def shell(tmp_path: Path) -> Shell:
    for name, text in {"commands": "", "answer": "", "code": "0"}.items():
        (tmp_path / name).write_text(text)
    tools = tmp_path / "bin"
    tools.mkdir()
    socat = SOCAT.format_map({name: tmp_path / name for name in ("answer", "code")})
    # The real one would end what a busy computer has not even started.
    for name, text in {"socat": socat, "timeout": '#!/bin/sh\nshift\nexec "$@"\n'}.items():
        (tools / name).write_text(text)
        (tools / name).chmod(0o755)

    def run(script: str) -> int:
        path = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}"}
        return subprocess.run(["/bin/sh", "-c", f"{step_definition()}\n{script}"], env=path, timeout=60).returncode

    return run


@pytest.fixture
def backend(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Backend]:
    class Admin(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with (tmp_path / "commands").open("ab") as commands:
                commands.write(self.rfile.readline())
            self.wfile.write((tmp_path / "answer").read_bytes())

    members = (Member("app1-1", 8001, 100, tls=True), Member("app1-2", 8002, 100, tls=False))
    path = str(tmp_path_factory.mktemp("run") / "admin")
    with socketserver.UnixStreamServer(path, Admin) as haproxy:
        threading.Thread(target=haproxy.serve_forever, args=(0.01,)).start()
        yield Backend("app-web", members, path, str(tmp_path / "drained/endpoints"))
        haproxy.shutdown()


def test_out_is_told_and_written_down_once_however_often(shell: Shell, backend: Backend, tmp_path: Path) -> None:
    assert shell(backend.is_drained) != 0
    assert shell(backend.drain) == 0
    assert shell(backend.drain) == 0
    assert shell(backend.is_drained) == 0
    version, *lines = Path(backend.file).read_text().splitlines()
    assert version == "1"
    assert lines == [
        "0 app-web 0 app1-1 - 2 8 100 100 0 6 3 4 6 0 0 0 - 8001 - 1 0 - - 0",
        "0 app-web 0 app1-2 - 2 8 100 100 0 6 3 4 6 0 0 0 - 8002 - 0 0 - - 0",
    ]
    assert (
        "set server app-web/app1-1 state drain; set server app-web/app1-2 state drain"
        in (tmp_path / "commands").read_text()
    )


def test_the_port_of_a_worker_is_the_one_that_haproxy_has(shell: Shell, backend: Backend, tmp_path: Path) -> None:
    """A checkout that has measured nothing takes the second app for the one on 8101."""
    site = example("pair")
    second = site.apps[1]
    facts = {name: replace(found, worker_ports={second.name: 8301}) for name, found in measured(site).items()}
    (tmp_path / "haproxy.cfg").write_text(file_of(design(site, VAULT, facts), "a", CONFIG))
    drain, *_ = worker_drains(designed("pair").layout, site.by_name["a"], second)
    script = drain.drain.replace(CONFIG, str(tmp_path / "haproxy.cfg")).replace(DRAINED, backend.file)
    assert " 8101 " in script and shell(script.replace(SOCKET, backend.socket)) == 0
    ports = {words[3]: words[18] for words in map(str.split, Path(backend.file).read_text().splitlines()[1:])}
    assert [port for name, port in ports.items() if name.startswith("a-1")] == ["8301", "8351"]


@pytest.mark.parametrize(("server", "fields"), [("a", "8001 - 0 8001"), ("b", "8448 - 1 8001")])
def test_a_drained_worker_stays_behind_its_relay(
    shell: Shell, backend: Backend, tmp_path: Path, server: str, fields: str
) -> None:
    site = example("trio")
    site = replace(site, apps=(replace(site.apps[0], asgi=None, command="serve"),))
    relayed = design(site, VAULT, measured(site))
    (tmp_path / "haproxy.cfg").write_text(file_of(relayed, "a", CONFIG))
    drain, *_ = worker_drains(relayed.layout, site.by_name[server], site.apps[0])
    script = drain.drain.replace(CONFIG, str(tmp_path / "haproxy.cfg")).replace(DRAINED, backend.file)
    assert shell(script.replace(SOCKET, backend.socket)) == 0
    assert Path(backend.file).read_text().splitlines()[1].endswith(f" {fields} - - 0")


def test_back_leaves_others_out(shell: Shell, backend: Backend) -> None:
    other = replace(backend, members=(Member("app1-11", 8011, 100, tls=True),))
    for script in (backend.drain, other.drain, backend.undrain, backend.undrain):
        assert shell(script) == 0
    assert shell(backend.is_drained) != 0
    assert shell(other.is_drained) == 0
    assert len(Path(backend.file).read_text().splitlines()) == 2


def test_leases_that_end_together_undrain_their_own_servers_and_no_other(shell: Shell, backend: Backend) -> None:
    """A daemon-reload starts their timers anew, all at once."""
    others = [replace(backend, members=(Member(f"app{n}-1", 8001, 100, tls=True),)) for n in range(2, 14)]
    assert shell(" && ".join(each.drain for each in (backend, *others))) == 0
    shell("".join(f"{other.undrain} &\n" for other in others) + "wait")
    assert re.findall(r"app\d+-\d", Path(backend.file).read_text()) == ["app1-1", "app1-2"]


def test_a_lease_of_an_earlier_release_keeps_others_from_the_file(shell: Shell, backend: Backend) -> None:
    assert shell(backend.drain) == 0
    earlier = f"exec 9<{backend.file}.lock; flock 9"
    assert shell(f"{earlier}; {{ exec 9<&-; {backend.undrain}; }} & sleep 1; {backend.is_drained}") == 0
    assert shell(f"for _ in $(seq 300); do {backend.is_drained} || exit 0; sleep 0.1; done; false") == 0


@pytest.mark.parametrize("has_run", [False, True])
def test_one_that_does_not_run_finds_it_in_the_file(shell: Shell, backend: Backend, has_run: bool) -> None:
    stopped = replace(backend, socket=f"{backend.socket}2")
    if has_run:
        with socket.socket(socket.AF_UNIX) as left:
            left.bind(stopped.socket)
    assert shell(stopped.drain) == 0
    assert shell(stopped.is_drained) == 0


def test_one_that_refuses_is_a_failure(shell: Shell, backend: Backend, tmp_path: Path) -> None:
    (tmp_path / "answer").write_text("Permission denied\n")
    assert shell(backend.drain) == 1


def test_one_that_hangs_is_a_failure(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ask_haproxy, "__defaults__", (0.05,))
    path = str(tmp_path_factory.mktemp("run") / "admin")
    with socket.socket(socket.AF_UNIX) as haproxy:
        haproxy.bind(path)
        haproxy.listen(0)
        # The second connection finds the queue full.
        for _ in range(2):
            with pytest.raises(Failed, match="HAProxy does not answer"):
                tell_haproxy(path, "set server app-web/app1-1 state drain")


def test_one_that_haproxy_does_not_know_yet_is_drained_after_the_reload(
    shell: Shell, backend: Backend, tmp_path: Path
) -> None:
    (tmp_path / "answer").write_text("No such server.\n\nNo such backend.\n")
    assert shell(backend.drain) == 0
    assert shell(backend.is_drained) == 0


def test_one_that_has_left_the_site_can_be_undrained(shell: Shell, backend: Backend, tmp_path: Path) -> None:
    """Its lease would otherwise fail after each reboot."""
    (tmp_path / "answer").write_text("No such server.\n\nNo such backend.\n")
    assert shell(backend.undrain) == 0
    (tmp_path / "answer").write_text("No such server.\nPermission denied\n")
    assert shell(backend.undrain) != 0


@pytest.mark.parametrize(("current", "status"), [("0", 0), ("3", 1)])
def test_empty_counts_only_its_own_requests(
    shell: Shell, backend: Backend, tmp_path: Path, current: str, status: int
) -> None:
    rows = f"# pxname,svname,qcur,qmax,scur\napp-web,app1-1,0,0,0\napp-web,app1-2,0,0,{current}\napp-web,app2-1,0,0,9\n"
    (tmp_path / "answer").write_text(f"{rows}app-other,app1-1,0,0,7\n")
    assert shell(backend.is_idle) == status


def test_one_that_hangs_is_not_taken_for_empty(shell: Shell, backend: Backend, tmp_path: Path) -> None:
    (tmp_path / "code").write_text("124")
    assert shell(backend.is_idle) != 0
    (tmp_path / "code").write_text("1")
    assert shell(backend.is_idle) == 0


SYSTEMD = """#!/bin/sh
case "$*" in *is-active*) test -e {armed};; *) rm -f {armed};; esac
"""


@dataclass(frozen=True)
class Place:
    """A server on which one may be drained, with a timer that is armed or not."""

    shell: Shell
    folder: Path
    armed: Path
    drained: Path
    drain: Drain

    def run(self, script: str) -> int:
        own = script.replace(LEASES, f"{self.folder}/leases")
        return self.shell(f"unset -f {STEP}; unset definition\n{own}")


@pytest.fixture
def place(shell: Shell, tmp_path: Path) -> Place:
    armed, drained = tmp_path / "armed", tmp_path / "drained"
    for name, text in {
        "systemctl": SYSTEMD.format(armed=armed),
        "systemd-run": f"#!/bin/sh\necho $* >{armed}\n",
    }.items():
        (tmp_path / "bin" / name).write_text(text)
        (tmp_path / "bin" / name).chmod(0o755)
    drain = Drain("app", "app1", "web1", f"touch {drained}", f"rm {drained}", "true", f"test -e {drained}")
    return Place(shell, tmp_path, armed, drained, drain)


def test_a_drain_with_a_lease_is_not_an_operators(place: Place) -> None:
    assert place.run(drain_script(place.drain, 60)) == 0
    assert (place.armed.exists(), place.drained.exists()) == (True, True)
    assert place.run(drained_by_operator(place.drain)) != 0
    assert place.run(undrain_script(place.drain)) == 0
    assert (place.armed.exists(), place.drained.exists()) == (False, False)


def test_what_an_operator_took_out_stays_out(place: Place) -> None:
    assert place.run(drain_script(place.drain, 60)) == 0
    assert place.run(drain_script(place.drain, None)) == 0
    assert place.run(drained_by_operator(place.drain)) == 0
    assert place.run(after_boot(place)) == 0
    assert place.drained.exists()


def test_a_lease_ends_with_a_reboot(place: Place) -> None:
    assert place.run(drain_script(place.drain, 60)) == 0
    assert place.run(after_boot(place)) == 0
    assert place.drained.exists(), "its timer is still there"
    place.armed.unlink()
    assert place.run(after_boot(place)) == 0
    assert not place.drained.exists()
    assert list((place.folder / "leases").iterdir()) == []


def test_a_reboot_begins_the_drain_of_a_candidate_anew(place: Place) -> None:
    """The candidate may still run on another server."""
    assert place.run(hold_script(place.drain)) == 0
    place.armed.unlink()
    assert place.run(after_boot(place)) == 0
    assert place.drained.exists() and place.run(drained_by_operator(place.drain)) != 0
    assert place.run(f"$(grep -o '/bin/sh .*' {place.armed})") == 0
    assert not place.drained.exists() and list((place.folder / "leases").iterdir()) == []


def test_who_cannot_be_undrained_after_boot_is_tried_again(place: Place) -> None:
    assert place.run(drain_script(replace(place.drain, undrain="false"), 60)) == 0
    place.armed.unlink()
    assert place.run(after_boot(place)) != 0
    assert len(list((place.folder / "leases").iterdir())) == 1


def test_a_lease_that_a_power_cut_left_half_written_is_not_run(place: Place) -> None:
    assert place.run(drain_script(place.drain, 60)) == 0
    (lease,) = (place.folder / "leases").iterdir()
    lease.rename(f"{lease}{NEW}")
    assert place.run(drain_script(place.drain, None)) == 0
    assert place.run(after_boot(place)) == 0
    assert place.drained.exists()


def test_nothing_is_drained_without_its_lease(place: Place) -> None:
    (place.folder / "leases").write_text("")
    assert place.run(drain_script(place.drain, 60)) == 1
    assert not place.drained.exists()


def test_the_lease_of_a_deploy_key_needs_no_file_of_the_apply(place: Place, backend: Backend) -> None:
    site = example("pair")
    site = replace(site, apps=(replace(site.apps[0], deploy_keys=("ssh-ed25519 AAAA",)), *site.apps[1:]))
    applied, definition = design(site, VAULT, measured(site)), place.folder / "drain-step"
    definition.write_text(file_of(applied, "a", DRAIN_STEP))
    grant = file_of(applied, "a", f"/etc/colonnade/deploy-keys/accounts/{site.apps[0].name}/grant.json")
    assert "python3 -IS -c" not in grant
    script = json.loads(grant)["step"]["drain b 0"][0].replace("@ARGUMENT@", "60").replace(CONFIG, "/dev/null")
    script = script.replace(DRAINED, backend.file).replace(SOCKET, backend.socket)
    assert place.run(script.replace(DRAIN_STEP, str(definition))) == 0
    assert " b-1" in Path(backend.file).read_text() and "--on-active=60s" in place.armed.read_text()
    definition.unlink()
    assert place.run(f"$(grep -o '/bin/sh .*' {place.armed})") == 0
    assert Path(backend.file).read_text() == "1\n" and list((place.folder / "leases").iterdir()) == []


def after_boot(place: Place) -> str:
    """The program as a server has it, with its settings."""
    for name in ("settings", "undrain-after-boot"):
        text = file_of(designed("guestbook"), "web1", f"{PROGRAMS}/{name}")
        (place.folder / name).write_text(text.replace(LEASES, f"{place.folder}/leases"))
    return f"sh {place.folder}/undrain-after-boot"


def test_a_balancer_that_is_kept_out_fails_its_own_check() -> None:
    settings = file_of(designed("guestbook"), "lb1", f"{haproxy_watch.PROGRAM}.json")
    layout = designed("guestbook").layout
    (drain,) = drains_of(layout, example("guestbook").by_name["lb1"])
    assert drain.is_drained == f"test -e {json.loads(settings)['drained_file']}"


@pytest.mark.parametrize(("requests", "status"), [(0, 0), (1, 1)])
def test_a_replaced_worker_counts_for_what_is_in_flight(tmp_path: Path, requests: int, status: int) -> None:
    answers = {"show proc": r"1 master\n7 worker\n5 worker", "@!7 *": "web,,,,0", "@!5 *": f"web,,,,{requests}"}
    cases = "".join(f"{words.replace(' ', '?')}) printf '{text}\\n';;" for words, text in answers.items())
    (tmp_path / "socat").write_text(f"#!/bin/sh\ncase $(cat) in {cases} esac\n")
    (tmp_path / "socat").chmod(0o755)
    script = f"PATH={tmp_path}:$PATH; true && {nothing_in_flight_anywhere('/run/none.sock', '-1 2 -1', '$1 != 0')}"
    assert subprocess.run(["/bin/sh", "-c", script], check=False).returncode == status
