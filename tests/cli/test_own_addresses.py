"""A forgotten `-e lab`, or a lab that does not run, contacts nobody. Sockets and name resolution are replaced."""

import socket
import sys
from contextlib import nullcontext

import asyncssh
import pytest

from colonnade.cli import main
from colonnade.cli.common import session
from colonnade.cli.common.given_options import remember
from colonnade.errors import Exit, UserError
from colonnade.model.networks import is_example_address
from colonnade.observe import site_identity
from colonnade.operations import scale
from colonnade.operations.commands import connects
from colonnade.operations.operator import Operator
from colonnade.operations.own_addresses import require_own_addresses
from colonnade.remote import connection, first_login
from colonnade.spec import load, starter
from colonnade.spec.lab_network import lab_network
from colonnade.spec.scaling import parse_order, parse_target

SPEC = """name = "forgotten"
domain = "shop.example.com"

[servers]
all = { a = "203.0.113.2" }

[apps.web]
path = "."
command = "serve"
"""
CONNECTING = """check --connect, check --live, plan, apply -y, scale web.workers=3 -y, drain a, undrain a, patch,
    rollback, releases, exec -- ls, run-once tidy, maintenance on, status, top, doctor, alerts test, logs, trace /,
    dashboard, backup list, backup now, backup verify, backup sheet --kept, restore --undo, recover, psql,
    deploy, db export dump, db make-room,
    uploads export files, delete-data old, drill run all, secrets rotate all, secrets accept-older,
    events, operators remove anna"""
KEY = asyncssh.generate_private_key("ssh-ed25519")


@pytest.fixture
def spec(tmp_path, monkeypatch):
    def contact(*arguments, **_):
        pytest.fail(f"it contacts {arguments}")

    def only_parse(*arguments, parse=socket.getaddrinfo, **options):
        """With this flag no name server is asked. asyncssh reads the addresses of known_hosts so."""
        return (parse if options.get("flags") == socket.AI_NUMERICHOST else contact)(*arguments, **options)

    for name in ("connect", "connect_ex", "sendto"):
        monkeypatch.setattr(socket.socket, name, contact)
    monkeypatch.setattr(socket, "getaddrinfo", only_parse)
    monkeypatch.setattr(socket, "gethostbyname", contact)
    for name in ("HOME", "XDG_CONFIG_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(name, str(tmp_path))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "colonnade.toml").write_text(SPEC)
    return tmp_path / "colonnade.toml"


@pytest.fixture
def colonnade(spec, monkeypatch):
    """The command's entry point, without what it sets for a whole process."""
    monkeypatch.setattr(main, "_exit", sys.exit)
    monkeypatch.setattr(main, "_connect_warnings", lambda: None)
    monkeypatch.setattr(main.gc, "set_threshold", lambda _: None)

    def run(line):
        monkeypatch.setattr(session, "will_connect", False)
        monkeypatch.setattr(first_login, "checks", [])
        monkeypatch.setattr(sys, "argv", ["colonnade", *line.split()])
        with pytest.raises(SystemExit) as end:
            main.main()
        return end.value.code

    yield run
    remember([])


def test_each_way_to_the_servers_compares_the_version(colonnade, spec, capfd, monkeypatch):
    """Some commands open no fleet. Here each login succeeds, and leads to a site of another version."""

    async def log_in(server, access, way):
        return nullcontext()

    async def read_identities(fleet, seconds):
        return {name: {"versions": ("0.0.1", "0.0.1"), "partner": ""} for name in fleet.remotes}

    async def lines(remote, command, stdin):
        yield [b'{"__CURSOR": "c", "__REALTIME_TIMESTAMP": "1", "MESSAGE": "hello"}']

    spec.write_text(SPEC.replace("203.0.113.2", "10.0.0.2"))
    monkeypatch.setattr(connection.Remote, "lines", lines)
    monkeypatch.setattr(connection, "log_in", log_in)
    monkeypatch.setattr(site_identity, "read_identities", read_identities)
    monkeypatch.setattr(main, "event_text", lambda words: None)
    for line in ("status", "logs", "logs --follow", "top", "dashboard", "psql", "db tunnel", "recover"):
        assert colonnade(line) == Exit.FAILED, line
        assert "the site runs colonnade 0.0.1" in (printed := capfd.readouterr()).err and not printed.out, line


@pytest.mark.parametrize(
    ("option", "problem"), [("", "203.0.113.2 is an address for examples"), ("-e lab", "its lab does not run")]
)
def test_no_command_contacts_anybody(colonnade, spec, option, problem, capsys, monkeypatch):
    for line in CONNECTING.split(","):
        assert (colonnade(f"{option} {line}"), problem in capsys.readouterr().err) == (Exit.UNREACHABLE, True), line
    for line in ("deploy", "rollback"):
        monkeypatch.setenv("COLONNADE_DEPLOY_KEY", KEY.export_private_key().decode())
        assert (colonnade(f"{option} {line}"), problem in capsys.readouterr().err) == (Exit.UNREACHABLE, True), line
    assert spec.read_text() == SPEC
    assert colonnade(f"{option} explain --limits") == Exit.OK


@pytest.mark.parametrize(
    "line", ["check -e lab", "lab up", "lab down", "lab ps", "secrets set A -e lab", "backup sheet", "drill list"]
)
def test_commands_that_need_no_server_are_not_refused(line):
    assert not connects(line.split())


def test_a_lab_with_its_bridge_is_accepted(spec, monkeypatch):
    monkeypatch.setattr(socket, "if_nametoindex", {lab_network("forgotten").bridge: 7}.__getitem__)
    require_own_addresses(load(spec, "lab"))


def test_a_server_in_such_a_network_is_accepted_with_its_host_key(spec):
    with pytest.raises(UserError, match="for examples"):
        require_own_addresses(load(spec))
    (spec.parent / ".ssh").mkdir()
    (spec.parent / ".ssh/known_hosts").write_text(f"203.0.113.2 {KEY.export_public_key().decode()}")
    require_own_addresses(load(spec))


def test_the_starter_names_only_addresses_for_examples(spec):
    spec.write_text(starter())
    assert all(is_example_address(server.address) for server in load(spec).site.servers)


def test_servers_that_the_lab_adds_to_an_example_get_addresses_for_examples(spec, monkeypatch):
    async def no_restore(site):
        pass

    monkeypatch.setattr(scale, "_require_no_restore", no_restore)
    loaded = load(spec, "lab")
    order = parse_order([parse_target("all=3", {"web": []}, loaded.listed)], {}, [], loaded.listed)
    scale.write_edit(loaded, scale.draft_edit(spec, loaded, order, print), Operator(), yes=True)
    assert [server.address for server in load(spec).site.servers] == ["203.0.113.2", "203.0.113.3", "203.0.113.4"]
