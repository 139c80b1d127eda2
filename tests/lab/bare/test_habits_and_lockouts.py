"""A server with the habits of providers' images becomes a site, and no apply locks its operator out.

The tests are the steps of one story, in order.
"""

import asyncio
import re
import shlex
from dataclasses import replace

import pytest

from colonnade import lab
from colonnade.apply.access_changes import split_by_lease
from colonnade.cli.lab import spec_of
from colonnade.errors import UserError
from colonnade.onhost.steps.access_lease import BOOT_UNIT, TIMER
from colonnade.onhost.steps.apply import carry_out
from colonnade.onhost.steps.connect import connect as try_port
from colonnade.onhost.steps.listen import listen
from colonnade.onhost.steps.preflight import inspect_server
from colonnade.operations.apply import apply, execute
from colonnade.operations.site_state import read_site_state
from colonnade.remote.agent import ask, follow, open_agent
from colonnade.remote.connection import connect
from tests.lab.connections import complete
from tests.lab.machines import connected, on
from tests.lab.sites import copied
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
LAB = ("-e", "lab")
SERVER = 'all = { a = { address = "10.0.0.11", public = "203.0.113.11" } }'
HABITS = """set -e
systemctl disable -q --now ssh.service
systemctl enable -q --now ssh.socket
ln -sf /usr/share/zoneinfo/Europe/Berlin /etc/localtime
sed -i '1i umask 077; printf Welcome' ~/.bashrc
"""
CLOUD_INIT = r"""command="echo 'Please login as the user \"admin\" rather than the user \"root\".';echo;exit 142" """
STRANGERS = ("198.51.100.0/24",)
STATE = "nft -st list table inet colonnade; cat /etc/nftables.conf /etc/ssh/sshd_config.d/*"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    site = copied("trio", tmp_path_factory.mktemp("habits"), "\n[firewall]\nnat = true\n")
    text = re.sub(r"(?m)^vip = .*", "", site.spec.read_text()).replace('name = "trio', 'name = "habits')
    site.spec.write_text(re.sub(r"(?m)^all = .*", SERVER, text))
    site.lab("down")
    try:
        lab.up(spec_of(site.session), print)
        on(site, "a", HABITS)
        complete(site.connections.close())
        yield site
    finally:
        complete(site.connections.close())
        site.lab("down")


def session_with(site, **changes):
    """The lab replaces `allow` and keeps port 22, so no spec can lock its operator out there."""
    session = site.session
    return replace(session, loaded=replace(session.loaded, site=replace(session.site, **changes)))


async def apply_without_guards(session):
    async with read_site_state(session) as state:
        await execute(session, state, state.plan())


async def change_and_vanish(session, seconds):
    """Carries out the first change that has a lease, as an apply whose computer dies before it confirms."""
    async with read_site_state(session) as state:
        changes, lease = next(part for part in split_by_lease(state.plan().changes, session.site.access) if part[1])
        steps, answers = [change.step for change in changes], []
        await follow(state.fleet.remotes["a"], answers.append, carry_out, steps, {**lease, "seconds": seconds})
        assert [answer["ok"] for answer in answers] == [True, True], answers


def logs_in(site, port=22):
    async def log_in():
        async with connect(site.session.site.servers[0], replace(site.session.site.access, port=port)):
            return True

    try:
        return asyncio.run(log_in())
    except UserError:
        return False


def assert_settled(site):
    until(lambda: not on(site, "a", f"ls {BOOT_UNIT} 2>/dev/null; true"), "the lease has not ended")
    on(site, "a", f"! systemctl is-active {TIMER}.timer")
    assert "nothing to do" in site.run("plan", *LAB).stdout


def test_a_login_that_names_another_user_is_quoted(site):
    keys = ".ssh/authorized_keys"
    on(site, "a", f"cp {keys} kept && {{ printf %s {shlex.quote(CLOUD_INIT)}; cat kept; }} >{keys}")
    try:
        for command in (("check", "--connect"), ("apply", "--yes"), ("status",)):
            done = site.run(*command, *LAB, check=False)
            output = done.stdout + done.stderr
            assert done.returncode and "Traceback" not in output, output
            assert ("Please login as" if command == ("status",) else 'user = "admin" in [ssh]') in output, output
    finally:
        on(site, "a", f"mv kept {keys}")


def test_a_first_firewall_that_locks_out_is_removed(site):
    with pytest.raises(UserError, match="the firewall would lock you out, so it was undone"):
        asyncio.run(apply_without_guards(session_with(site, operators=STRANGERS)))
    assert on(site, "a", "nft list tables").split() == ["table", "ip", "colonnade_nat"]


def test_the_site_serves_with_ssh_socket_a_greeting_a_strict_umask_and_another_time_zone(site):
    assert "warning" not in site.run("apply", *LAB, "--yes").stderr
    site.run("deploy", *LAB)
    site.await_verdict()
    assert on(site, "a", "date +%Z").startswith("CE")
    assert site.run("psql", *LAB, "--", "-Atc", "SHOW timezone", stdin="").stdout == "Etc/UTC\n"
    assert_settled(site)


def test_a_wrong_allow_is_refused_and_without_that_guard_undone(site):
    before, session = on(site, "a", STATE), session_with(site, operators=STRANGERS)
    with pytest.raises(UserError, match="allow does not have; nothing was changed"):
        asyncio.run(apply(session, yes=True))
    on(site, "a", "nft insert rule inet colonnade input tcp dport 23 drop")
    with pytest.raises(UserError, match="so it was undone"):
        asyncio.run(apply_without_guards(session))
    assert "tcp dport 23 drop" in on(site, "a", f"{STATE}; systemctl reload nftables")
    assert on(site, "a", STATE) == before
    assert_settled(site)


def test_a_lockout_heals_after_the_operator_has_vanished(site):
    asyncio.run(change_and_vanish(session_with(site, operators=STRANGERS), 10))
    assert not logs_in(site)
    until(lambda: logs_in(site), "still locked out", 120)
    assert_settled(site)


def test_the_next_apply_repeats_an_unconfirmed_change_and_lets_a_vpn_in(site):
    async def send_datagram():
        target = (site.address_of("a"), "udp", 51820)
        async with connected(site, "a") as remote, open_agent(remote, listen, [target]) as listener:
            await listener.line()
            return try_port(*target, answers=True)[0]

    assert asyncio.run(send_datagram()) == "timeout"
    site.spec.write_text(site.spec.read_text() + 'vpn = ["51820/udp"]\n')
    asyncio.run(change_and_vanish(site.session, 3600))
    assert "nftables reload" in site.run("apply", *LAB, "--yes").stderr
    assert asyncio.run(send_datagram()) == ""
    assert_settled(site)


def test_the_server_knows_a_client_behind_a_tunnel(site):
    async def inspect():
        async with connected(site, "a") as remote:
            return await ask(remote, inspect_server, [], "198.18.0.200")

    facts = asyncio.run(inspect())
    assert (facts["client_interface"], facts["vpn_ports"]) == ("colonnade0", [4789])
    assert facts["tunnels"] == {"colonnade0": "vxlan"}


def test_a_lockout_heals_at_a_boot_that_never_ends(site):
    hanging = "[Service]\nType=oneshot\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
    on(site, "a", f"echo '{hanging}' >/etc/systemd/system/hanging.service; systemctl enable hanging; sync")
    asyncio.run(change_and_vanish(session_with(site, operators=STRANGERS), 3600))
    assert not logs_in(site)
    site.lab("stop", "a")
    site.lab("start", "a")
    until(lambda: logs_in(site), "still locked out", 120)
    on(
        site,
        "a",
        "systemctl disable --now hanging; systemctl is-system-running --wait; systemctl reset-failed hanging; :",
    )
    site.await_verdict()
    assert_settled(site)


def test_sshd_gets_a_second_port_and_does_not_lose_the_operators_port(site):
    on(site, "a", "systemctl disable -q --now ssh.socket && systemctl restart ssh")
    elsewhere = replace(site.session.site.access, sshd_ports=(2222,))
    with pytest.raises(UserError, match="the change of sshd would lock you out, so it was undone"):
        asyncio.run(apply_without_guards(session_with(site, access=elsewhere)))
    site.spec.write_text(site.spec.read_text() + "[ssh]\nport = [22, 2222]\n")
    site.run("apply", *LAB, "--yes")
    assert logs_in(site)
    asyncio.run(apply(session_with(site, access=replace(elsewhere, port=2222)), yes=True))
    assert logs_in(site, 2222) and not logs_in(site)
    asyncio.run(apply(session_with(site, access=replace(site.session.site.access, port=2222)), yes=True))


def test_nat_starts_once_a_late_private_address_is_there(site):
    address = on(site, "a", "ip -4 -br addr show host0").split()[2]
    late = f"ip addr del {address} dev host0; systemctl restart colonnade-nat || echo failed"
    assert on(site, "a", f"{late}; ip addr replace {address} dev host0") == "failed\n"
    until(lambda: on(site, "a", "systemctl is-active colonnade-nat; true") == "active\n", "NAT stays down")
