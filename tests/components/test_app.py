"""What an application gets from systemd: its environment, whatever stands in it, and a unit for each worker."""

from __future__ import annotations

import re
import shlex
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import example as also
from hypothesis import given, settings
from hypothesis import strategies as st

from colonnade.cli.output.status import as_text
from colonnade.components.app.environment import FILE
from colonnade.components.app.probes import probes, read_worker
from colonnade.components.app.workers import instances, port
from colonnade.components.shared.generations import worker_name
from colonnade.components.shared.rendering import render
from colonnade.model.app import App
from colonnade.model.design import ServerDesign
from colonnade.model.probe import Output
from colonnade.model.resources import File
from colonnade.observe.run_probes import as_reading
from colonnade.observe.status import judge
from colonnade.onhost.lib.unit_names import in_any_generation
from tests.sites import VAULT, design_of, designed, example

# systemd takes UTF-8 without the code points that Unicode will never assign (U+FFFE and its like).
NEVER_ASSIGNED = {chr(plane << 16 | low) for plane in range(17) for low in (0xFFFE, 0xFFFF)}
NEVER_ASSIGNED |= {chr(point) for point in range(0xFDD0, 0xFDF0)}
values = st.text(st.characters(exclude_categories=["Cs"], exclude_characters={"\0", *NEVER_ASSIGNED}))
APP = App("shop", Path(), asgi="shop.main:app", secrets=("PAYMENT_KEY",), env=(("MODE", "a b"), ("EMPTY", "")))


@settings(deadline=None)
@given(value=values)
@also('say "hello"')
@also("it's $HOME and `date`")
@also("back\\slash\\\\ and \\n")
@also("two\nlines\r\n\ttabbed\n")
@also(" # no comment; ")
@also("ends in \\")
def test_every_value_arrives_as_it_was_given(value: str) -> None:
    text = render("app", FILE, variables=[("BEFORE", "1"), ("VALUE", value), ("AFTER", "2")])
    assert read_by_systemd(text) == {"BEFORE": "1", "VALUE": value, "AFTER": "2"}


def test_an_application_gets_its_services_its_variables_and_its_secrets() -> None:
    site = replace(example("trio"), apps=(APP,))
    vault = replace(VAULT, values=(("PAYMENT_KEY", "sk$live"),))
    found = read_by_systemd(text_of(design_of(site, vault).servers["a"], "shop.env"))
    password, cache = vault.password("postgres/app/shop"), vault.password("valkey/shop")
    assert found == {
        "DATABASE_URL": f"postgresql://shop:{password}@127.0.0.1:6433/shop",
        "DATABASE_SESSION_URL": f"postgresql://shop:{password}@127.0.0.1:6433/shop",
        "DATABASE_REPLICA_URL": f"postgresql://shop:{password}@127.0.0.1:6433/shop_replica",
        "VALKEY_URL": f"valkey://shop:{cache}@127.0.0.1:10107/0",
        "REDIS_URL": f"redis://shop:{cache}@127.0.0.1:10107/0",
        "SECRET_KEY": vault.password("app/shop/secret_key"),
        "DATABASE_HOST": "127.0.0.1",
        "DATABASE_SOCKET_HOST": "/run/colonnade-endpoints",
        "DATABASE_PORT": "6433",
        "DATABASE_NAME": "shop",
        "DATABASE_USER": "shop",
        "DATABASE_PASSWORD": password,
        "REDIS_SOCKET_URL": f"unix://shop:{cache}@/run/colonnade-endpoints/cache-shop/valkey.sock?db=0",
        "DOMAIN": "trio.example.com",
        "DOMAINS": "trio.example.com",
        "MODE": "a b",
        "EMPTY": "",
        "PAYMENT_KEY": "sk$live",
    }


def test_an_applications_own_value_wins() -> None:
    app = replace(APP, env=(("DATABASE_URL", "sqlite://"),), secrets=())
    server = design_of(replace(example("trio"), apps=(app,))).servers["a"]
    assert read_by_systemd(text_of(server, "shop.env"))["DATABASE_URL"] == "sqlite://"


def test_a_worker_gets_its_port_number_and_server() -> None:
    assert read_by_systemd(text_of(designed("trio").servers["b"], "web-2.env")) == {
        "PORT": "8002",
        "COLONNADE_WORKER": "2",
        "COLONNADE_SERVER": "b",
    }


def test_workers_of_all_apps_have_ports_of_their_own() -> None:
    apps = [replace(APP, position=rank, workers=64) for rank in range(20)]
    ports = [port(app, *instance) for app in apps for instance in instances(app)]
    assert len(ports) == len(set(ports))
    assert ports[0] == 8001


def test_the_instances_of_all_generations_are_one_unit_to_monitors() -> None:
    assert {worker_name(name) for name in ("app1-2", "app1-2b")} == {"app1-2"}
    pattern = in_any_generation("colonnade-web-queue@2.service")
    assert [n for n in ("2", "2b", "2z", "21", "1b") if re.fullmatch(pattern, f"colonnade-web-queue@{n}")] == [
        "2",
        "2b",
        "2z",
    ]
    assert in_any_generation("valkey-server@web.service") == "valkey-server@web"


def test_a_health_path_is_one_word_of_the_probes_shell() -> None:
    app = replace(APP, health="/healthz?full=1&deep=1", secrets=())
    design = design_of(replace(example("trio"), apps=(app,)))
    (command, *_) = [probe.command for probe in probes(design.layout, design.layout.site.servers[0])]
    words = list(shlex.shlex(command, posix=True, punctuation_chars=True))
    assert "&" not in words
    assert f"https://{app.name}.app.trio.internal/healthz?full=1&deep=1" in words


@pytest.mark.parametrize(
    ("text", "status", "words"),
    [
        ("HTTP=200\nRELEASE=r7\n", "ok", "release r7"),
        ("HTTP=302\nRELEASE=r7\n", "ok", "release r7"),
        ("HTTP=500\nRELEASE=r7\n", "down", "health check answers 500"),
        ("HTTP=000\nRELEASE=r7\n", "down", "does not answer"),
        ("HTTP=000\n", "down", "no release yet: colonnade deploy"),
    ],
)
def test_the_probe_asks_the_worker_itself(text: str, status: str, words: str) -> None:
    assert read_worker(APP, Output(0, text))[:2] == (status, words)


def test_a_failing_front_page_leaves_a_worker_healthy() -> None:
    app = replace(APP, has_health_page=False)
    assert [read_worker(app, Output(0, f"HTTP={code} RELEASE=r7"))[0] for code in ("500", "000")] == ["ok", "down"]


@pytest.mark.parametrize(("memory", "limit"), [(None, "80%"), ("512M", "512M")])
def test_a_worker_has_a_memory_limit_and_is_killed_before_daemons(memory: str | None, limit: str) -> None:
    server = design_of(replace(example("trio"), apps=(replace(APP, secrets=(), memory=memory),))).servers["a"]
    lines = set(text_of(server, "colonnade-shop@.service").split())
    assert {f"MemoryMax={limit}", "OOMScoreAdjust=500", "Slice=system-apps-shop.slice"} <= lines


@pytest.mark.parametrize(("restarts", "expected"), [(0, False), (1, True)])
def test_status_reports_a_worker_that_ran_out_of_memory(restarts: int, expected: bool) -> None:
    layout = designed("trio").layout
    probe = next(iter(probes(layout, layout.site.servers[0])))
    # Where there is no link to a release the second instance counts.
    programs = f"""
        curl() {{ echo HTTP=200; }}; readlink() {{ echo releases/r7; }}; systemctl() {{ echo {restarts}; }}
        timeout() {{ case "$*" in *UNIT=colonnade-web@1b.service*) echo '1800000000.25 a systemd[1]: Failed';; esac; }}
    """
    reading = as_reading(probe, Output(0, subprocess.check_output(["sh", "-c", programs + probe.command], text=True)))
    assert (reading.status, reading.text) == ("ok", "release r7")
    text = as_text(layout.site, judge(layout.site, dict.fromkeys("abc", (reading,)), ()))
    assert ("colonnade-web@1.service on a ran out of memory and was restarted on 2027-01-1" in text) is expected


def text_of(server: ServerDesign, name: str) -> str:
    return next(file.content for _, file in server.all(File) if file.path.endswith(f"/{name}"))


def read_by_systemd(text: str) -> dict[str, str]:
    """An EnvironmentFile of double-quoted values, by systemd.exec(5): a backslash escapes one of " \\ ` $."""
    found: dict[str, str] = {}
    position = 0
    while position < len(text):
        name = re.compile(r'([A-Za-z_][A-Za-z0-9_]*)="').match(text, position)
        assert name, text[position:]
        value, position = "", name.end()
        while text[position] != '"':
            step = 2 if text[position] == "\\" else 1
            taken = text[position : position + step]
            value += taken if step == 1 else taken[1] if taken[1] in '"\\`$' else "" if taken[1] == "\n" else taken
            position += step
        assert text[position + 1] == "\n"
        found[name[1]], position = value, position + 2
    return found


@pytest.mark.parametrize(("instance", "at"), [("1", 8301), ("1b", 8351)])
def test_a_probe_asks_the_port_that_the_server_has(tmp_path: Path, instance: str, at: int) -> None:
    layout = designed("trio").layout
    probe = next(iter(probes(layout, layout.site.by_name["a"])))
    (tmp_path / "web/workers" / instance).mkdir(parents=True)
    (tmp_path / f"web-{instance}.env").write_text(f'PORT="{at}"\nCOLONNADE_WORKER="1"\n')
    command = probe.command.replace("/etc/colonnade/apps", str(tmp_path)).replace("/srv/colonnade", str(tmp_path))
    script = f'curl() {{ echo "$*"; }}; systemctl() {{ echo "$*" >&2; echo 0; }}; {command}'
    done = subprocess.run(["/bin/sh", "-c", script], text=True, capture_output=True)
    assert f":{at} https://" in done.stdout
    assert f"colonnade-web@{instance}.service" in done.stderr
