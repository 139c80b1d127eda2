"""Virtual addresses that a provider moves, against a double of its API."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from threading import Thread
from time import monotonic, sleep
from types import SimpleNamespace

import pytest

from colonnade.components.keepalived.mover import FOLDER
from colonnade.components.keepalived.options import MoverOptions
from colonnade.components.keepalived.probes import read_state
from colonnade.lab.provider_api import Cloud, server
from colonnade.model.probe import Output, Status
from colonnade.onhost.programs.keepalived import claim, claim_aws, mover, proven_moves
from colonnade.onhost.programs.keepalived.claim_aws import interface
from colonnade.onhost.programs.keepalived.mover import HERE, MOVING, NO, SILENT, YES, YIELDED, State, after
from colonnade.onhost.programs.keepalived.mover_settings import ONLY_READ, READABLE
from colonnade.operations.try_mover import route_of
from tests.lab.waiting import until
from tests.sites import design_of, example, install_program, with_options

pytestmark = pytest.mark.slow

VIP = "203.0.113.77"
PATHS = {"hetzner": "/v1", "digitalocean": "", "aws": ""}

each_provider = pytest.mark.parametrize("provider", PATHS)


@contextmanager
def cloud() -> Iterator[tuple[Cloud, str]]:
    """The second of its servers asks: every request comes from this computer."""
    routes: list[tuple[str, str]] = []
    double = Cloud(
        [("10.0.0.2", "203.0.113.2"), ("127.0.0.1", "203.0.113.3")],
        ["203.0.113.76", VIP],
        lambda *it: routes.append(it),
        secondary={2: ["127.0.0.2"]},
    )
    with server(double, ("127.0.0.1", 0)) as http:
        Thread(target=http.serve_forever, args=(0.01,), daemon=True).start()
        yield double, f"http://127.0.0.1:{http.server_address[1]}"
        http.shutdown()


Claim = Callable[..., tuple[int, str]]


@cache
def moved_by(provider):
    return design_of(with_options(example("guestbook"), MoverOptions(provider=provider)))


def claim_program(folder: Path, provider: str, url: str, patience: float = 50) -> Claim:
    """As it is installed: the program beside its settings, the token as a credential."""
    program = install_program(moved_by(provider), "lb1", f"{FOLDER}/claim", folder)
    patient = f"sys.modules[main.__module__].SECONDS = {patience}\nsys.exit("
    program.write_text(program.read_text().replace("sys.exit(", patient))
    settings = {"provider": provider, "api": url + PATHS[provider], "metadata": url, "listen": "127.0.0.1"}
    (folder / "settings.json").write_text(json.dumps({**settings, "has_public": True, "addresses": {VIP: []}}))
    (folder / "token").write_text("secret")

    def run(*options: str) -> tuple[int, str]:
        command = [program, VIP, *options]
        environment = {**os.environ, "CREDENTIALS_DIRECTORY": str(folder)}
        done = subprocess.run(command, env=environment, text=True, capture_output=True, timeout=60)
        return done.returncode, (done.stdout or done.stderr).strip()

    return run


@each_provider
def test_a_provider_is_asked_to_send_an_address_here(tmp_path: Path, provider: str) -> None:
    with cloud() as (double, url):
        claim = claim_program(tmp_path, provider, url)
        double.targets[VIP] = 1
        double.delay = 3600
        assert claim() == (0, MOVING)
        assert double.targets[VIP] == 1
        # Until it has arrived, nothing is wrong.
        assert claim() == (0, MOVING)
        double.arrive(VIP, 2)
        assert claim() == (0, HERE)
        before = len([call for call in double.calls if "actions" in call])
        assert claim() == (0, HERE)
        assert len([call for call in double.calls if "actions" in call]) == before


@each_provider
@pytest.mark.parametrize("status", [422, 429, 500])
def test_what_a_provider_refuses_is_said_in_its_words(tmp_path: Path, provider: str, status: int) -> None:
    with cloud() as (double, url):
        double.answer = status
        code, text = claim_program(tmp_path, provider, url)()
        assert code == 1
        assert text.startswith(f"127.0.0.1 answers {status}: ")


@each_provider
def test_a_provider_that_does_not_answer_is_not_waited_for(tmp_path: Path, provider: str) -> None:
    with cloud() as (double, url):
        double.answer = 0
        assert claim_program(tmp_path, provider, url, patience=0.1)() == (1, f"{provider}: timed out")


def test_a_claim_gives_up_before_the_mover_ends_it() -> None:
    assert max(claim.SECONDS, claim_aws.SECONDS) < mover.CLAIM_SECONDS


def test_the_provider_is_asked_every_ten_seconds_and_sooner_after_a_failure() -> None:
    state = after(State(), "timed out", 100)
    assert (state.due, state.text) == (101, "timed out")
    for pause in (2, 4, 5, 5):
        state = after(state, "timed out", 100)
        assert state.due == 100 + pause
    assert after(state, HERE, 100) == State(110, confirmed=True, text=HERE)
    assert after(State(confirmed=True), MOVING, 100) == State(101, confirmed=True, text=MOVING, has_asked=True)


@pytest.mark.parametrize(
    ("answer", "serves", "confirmed", "yields"),
    [
        # Both hold it, as a firewall drops VRRP.
        (YES, False, False, True),
        # It is back after a failure, and stands by.
        (NO, False, True, False),
        # Lost.
        (SILENT, False, False, False),
        (SILENT, False, True, False),
        # Visitors reach it, and this balancer does not: the address was here, and it took it back.
        (SILENT, True, True, True),
    ],
)
def test_of_two_balancers_that_hold_an_address_the_first_one_gets_it(
    answer: str, serves: bool, confirmed: bool, yields: bool
) -> None:
    assert mover.has_to_yield(answer, serves, confirmed) is yields


def test_balancers_tell_each_other_what_they_hold() -> None:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    assert mover.ask("127.0.0.1", port, "127.0.0.1") == NO
    Thread(target=mover.answer_others, args=("127.0.0.1", port), daemon=True).start()
    deadline = monotonic() + 20
    while mover.ask("127.0.0.1", port, "127.0.0.1") != YES:
        assert monotonic() < deadline
        sleep(0.05)
    assert mover.ask("127.0.0.1", port, VIP) == NO
    assert mover.ask("127.0.0.1", port, "nonsense") == NO


class Metadata:
    """Of an instance with two secondary addresses."""

    def get(self, path: str) -> str:
        values = {"": "02:00/\n", "02:00/local-ipv4s": "10.0.0.2\n10.0.0.12\n10.0.0.22", "02:00/interface-id": "eni-1"}
        return values[path.removeprefix("network/interfaces/macs/")]


def test_aws_sends_an_elastic_ip_to_a_secondary_address() -> None:
    """With the first one, the balancer would lose its own public address."""
    instance = Metadata()
    chosen = [interface(instance, "10.0.0.2", number, has_public=False)[1] for number in (0, 1, 2)]
    assert chosen == ["10.0.0.12", "10.0.0.22", "10.0.0.2"]


def test_aws_keeps_the_address_by_which_the_operator_logs_in(tmp_path: Path) -> None:
    with cloud() as (double, url):
        double.secondary = {}
        answer = claim_program(tmp_path, "aws", url)()
        assert double.displaced == []
        assert answer == (1, "aws: the interface with 127.0.0.1 needs a secondary private address for each vip")


def test_a_droplet_takes_no_second_address(tmp_path: Path) -> None:
    """Which is why `check` warns of two."""
    with cloud() as (double, url):
        double.targets |= {"203.0.113.76": 2, VIP: 1}
        assert claim_program(tmp_path, "digitalocean", url)()[0] == 1


def test_status_says_what_the_provider_refuses() -> None:
    state = json.dumps({VIP: "api.hetzner.cloud answers 429: limit exceeded", "203.0.113.76": ""})
    reading = read_state(Output(0, f"active\n{state}"))
    assert reading[:2] == (Status.DEGRADED, f"{VIP}: api.hetzner.cloud answers 429: limit exceeded")
    assert read_state(Output(0, f"active\n{json.dumps({VIP: HERE})}"))[:2] == (Status.OK, "")
    assert read_state(Output(0, f"active\n{json.dumps({VIP: YIELDED})}"))[0] is Status.OK
    assert read_state(Output(3, "inactive\n"))[0] is Status.DOWN


@pytest.mark.long
@pytest.mark.timeout(900)
def test_the_providers_own_clients_take_the_double_for_the_provider(tmp_path: Path) -> None:
    """So it answers as they do."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path], check=True)
    pip = [sys.executable, "-m", "pip", "--python", tmp_path]
    subprocess.run([*pip, "install", "--quiet", "--no-compile", "hcloud", "pydo", "boto3"], check=True)
    for provider in PATHS:
        with cloud() as (double, url):
            double.targets[VIP] = 1
            program = Path(__file__).parent / "provider_clients.py"
            command = [str(tmp_path / "bin/python"), str(program), provider, url, VIP]
            done = subprocess.run(command, text=True, capture_output=True)
            assert (done.stdout.strip(), double.targets[VIP]) == ("2", 2), done.stderr


def test_only_the_addresses_that_a_balancer_holds_have_a_metric(tmp_path, monkeypatch):
    monkeypatch.setattr(mover, "STATE", f"{tmp_path}/state")
    monkeypatch.setattr(mover, "path_of", lambda name: f"{tmp_path}/{name}")
    mover.report(texts := {"a": HERE, "b": "timed out", "c": ""}, {})
    assert json.loads((tmp_path / "state").read_text()) == texts
    samples = (tmp_path / "mover").read_text().splitlines()[2:]
    assert samples == [f'{mover.METRIC}{{address="a"}} 1', f'{mover.METRIC}{{address="b"}} 0']


@each_provider
def test_a_waiting_balancer_only_reads(tmp_path, provider):
    with cloud() as (double, url):
        double.targets[VIP], double.read_only = 1, 2
        claim = claim_program(tmp_path, provider, url)
        assert claim(ONLY_READ) == (0, READABLE)
        assert claim() == (1, "127.0.0.1 answers 403: refused")
        double.answer = 401
        assert claim(ONLY_READ) == (1, "127.0.0.1 answers 401: refused")


def test_a_waiting_balancer_reports_a_lasting_lack_of_access(tmp_path, monkeypatch):
    monkeypatch.setattr(mover, "STATE", f"{tmp_path}/state")
    monkeypatch.setattr(mover, "path_of", lambda name: f"{tmp_path}/{name}")
    outcomes, obstacles, seen = iter(["401", READABLE, "401", "401", "401", READABLE]), {VIP: ""}, []

    def look(seconds):
        mover.report({VIP: ""}, obstacles)
        status = read_state(Output(0, f"active\n{(tmp_path / 'state').read_text()}"))
        seen.append((*status[:2], (tmp_path / "mover").read_text().split()[-1]))

    monkeypatch.setattr(mover, "claim", lambda address, option: next(outcomes))
    monkeypatch.setattr(mover, "time", SimpleNamespace(sleep=look))
    with pytest.raises(StopIteration):
        mover.watch_access(obstacles)
    healthy = (Status.OK, "", "1")
    assert seen == [*[healthy] * 4, (Status.DEGRADED, f"{VIP}: could not take it over: 401", "0"), healthy]


def test_a_move_proves_only_the_token_that_made_it(tmp_path, monkeypatch):
    monkeypatch.setattr(proven_moves, "PROVEN", str(tmp_path))
    proven_moves.record_move(VIP, "old")
    proven_moves.forget_other_moves("old")
    assert (tmp_path / VIP).exists()
    proven_moves.forget_other_moves("new")
    assert not (tmp_path / VIP).exists()


def test_each_balancer_gets_each_address_from_another():
    assert route_of({"a": 1, "b": 0, "c": 0}) == ["b", "c", "a"]
    assert route_of({"a": 1, "b": 1}) == ["a", "b", "a"]


def test_the_mover_listens_before_its_address_is_there(monkeypatch):
    def stop(server, size):
        raise EOFError(server.getsockname()[0])

    monkeypatch.setattr(mover.socket, "socket", type("Silent", (socket.socket,), {"recvfrom": stop}))
    with pytest.raises(EOFError, match=VIP):
        mover.answer_others(VIP, 0)


def test_a_program_ends_with_its_essential_thread():
    program = (
        "import signal, colonnade.onhost.lib.threads as t; t.start_essential_thread(lambda: 1 / 0); signal.pause()"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=120)
    assert done.returncode == 1 and "ZeroDivisionError" in done.stderr


def test_the_installed_mover_records_its_move_and_looks_up_the_other_address(tmp_path):
    held, proven = "127.0.0.1", tmp_path / "proven"
    proven.mkdir()
    program = install_program(moved_by("digitalocean"), "lb1", f"{FOLDER}/mover", tmp_path)
    paths = f"""from colonnade.onhost.programs.keepalived import mover, proven_moves
mover.STATE, mover.path_of, proven_moves.PROVEN = "{tmp_path}/state", lambda name: "{tmp_path}/metrics", "{proven}"
"""
    program.write_text(program.read_text().replace("sys.exit(", f"{paths}sys.exit("))
    with cloud() as (double, url):
        double.addresses.append(held)
        claim_program(tmp_path, "digitalocean", url)
        file = tmp_path / "settings.json"
        file.write_text(json.dumps({**json.loads(file.read_text()), "port": 0, "addresses": {held: [], VIP: []}}))
        with subprocess.Popen([program], env={**os.environ, "CREDENTIALS_DIRECTORY": str(tmp_path)}) as process:
            try:
                until((proven / held).exists, "no move was recorded", 120)
                until(lambda: f"GET /v2/reserved_ips/{VIP}" in double.calls, "nothing was looked up", 120)
            finally:
                process.kill()
    assert double.targets == {held: 2}
