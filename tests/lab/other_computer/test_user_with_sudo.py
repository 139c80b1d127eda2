"""From the installation to a failover, as an ordinary user on another computer. Each test goes on from the last."""

from __future__ import annotations

import json
import re
import shlex
import shutil

import pytest

from colonnade import lab
from colonnade.lab.sudo import ANNOUNCEMENT
from tests.lab import tutorial
from tests.lab.other_computer.computer import GIT_URL, PROMPT, USER, Computer
from tests.sites import EXAMPLES

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
RUNNING_MACHINES = "systemctl list-units --no-legend --no-pager 'colonnade-*.scope'"


@pytest.fixture(scope="module")
def computer(tmp_path_factory):
    computer = Computer(tmp_path_factory.mktemp("computer"))
    requirements = tutorial.FILES["requirements.txt"].split()
    computer.download([*requirements, "-r", str(EXAMPLES / "guestbook/requirements.txt")])
    computer.publish()
    lab.down(computer.spec)
    try:
        computer.start()
        yield computer
    finally:
        lab.down(computer.spec)
        shutil.rmtree(computer.folder)


def in_shop(computer, commands, status=0):
    return computer.as_user(f"cd shop; {commands}", status)


def asks_for_password_once(shown):
    return re.findall(f"{ANNOUNCEMENT}|{PROMPT}", shown) == [ANNOUNCEMENT, PROMPT]


def with_machines(computer, commands, status=0):
    """Runs a command that must announce sudo, and then ask for the password once."""
    shown = in_shop(computer, commands, status)
    assert asks_for_password_once(shown)
    return shown


def test_the_hint_for_missing_packages_can_be_pasted(computer):
    computer.as_user(f"uv tool install --quiet git+{GIT_URL}; mkdir shop")
    for name, text in tutorial.FILES.items():
        in_shop(computer, f"printf %s {shlex.quote(text)} >{name}")
    in_shop(computer, "echo a 203.0.113.2 | colonnade init --servers -")
    in_shop(computer, r"""sed -i '/^\[apps.web\]/a migrate = "python migrate.py"' colonnade.toml""")
    (hint,) = re.findall(r"  try: (.*)", with_machines(computer, "colonnade try", 1))
    assert hint == "sudo apt-get install mmdebstrap systemd-container"
    computer.as_user(hint)


def test_an_unprivileged_container_learns_the_reason(computer):
    without_privileges = "setpriv --bounding-set=-sys_admin --inh-caps=-sys_admin ~/.local/bin/colonnade"
    as_root = "sudo PYTHONDONTWRITEBYTECODE=1"
    shown = computer.as_user(f"cp -r shop /tmp; cd /tmp/shop; {as_root} {without_privileges} try", 1)
    assert "as in an unprivileged container" in shown
    assert "try --on HOST" in shown


def test_a_clone_sets_itself_up(computer):
    shown = computer.as_user(f"git clone --quiet {GIT_URL} clone; make -C clone setup-lab")
    assert "calling sudo, only to install packages" in shown


def test_an_image_is_built_without_debian_among_apts_sources(computer):
    computer.become_foreign()
    assert "image: ready" in with_machines(computer, "colonnade lab up --bare")
    address = re.findall(r"^a +(\S+) +running", with_machines(computer, "colonnade lab ps"), re.MULTILINE)[0]
    ssh = f"ssh -i .colonnade/lab/id_ed25519 -o UserKnownHostsFile=.colonnade/lab/known_hosts root@{address}"
    in_shop(computer, f"{ssh} apt-get update --error-on=any")
    with_machines(computer, "colonnade lab down")


def test_a_command_under_sudo_leaves_the_project_usable(computer):
    as_root = "sudo PYTHONDONTWRITEBYTECODE=1 XDG_CONFIG_HOME=/tmp/root XDG_CACHE_HOME=/tmp/root"
    shown = computer.as_user(f"cd /tmp/shop; sudo rm -r .colonnade; {as_root} ~/.local/bin/colonnade lab up --bare")
    assert f"next: sudo /home/{USER}/.local/bin/colonnade apply -e lab," in shown
    computer.as_user("cd /tmp/shop; colonnade check")
    refusal = computer.as_user("cd /tmp/shop; colonnade check -e lab", 1)
    chown, start_over = re.findall(r"(?:try|To delete that lab): (.*)", refusal)
    assert "the spec is valid" in computer.as_user(f"cd /tmp/shop; {chown}; {start_over}; colonnade check -e lab")


def test_try_deletes_its_machine_without_a_second_password(computer):
    assert "round 1: web answers" in with_machines(computer, "colonnade try </dev/null")
    assert computer.as_root(RUNNING_MACHINES) == ""


@pytest.mark.timeout(1500)
def test_the_tutorial_works_despite_dockers_policy(computer):
    """Leaves the tutorial's site of three servers to the next tests."""
    in_shop(computer, "rm colonnade.toml")
    *steps, removal = tutorial.steps()
    assert removal.commands == "colonnade lab down\n"
    missing = []
    for step in steps:
        shown = in_shop(computer, f"PATH=~/clone/.venv/bin:$PATH; {{ {step.commands} }} </dev/null", step.status)
        missing += step.missing_lines(shown)
        if re.search(r"colonnade (try|lab|scale|drill)", step.commands):
            assert asks_for_password_once(shown)
        if step.commands == "colonnade lab up\n":
            assert "iptables drops forwarded packets" in shown
    assert missing == []


def test_the_page_is_served_after_the_loss_of_the_primarys_server(computer):
    def status():
        return json.loads(in_shop(computer, "colonnade status -e lab -o json 2>/dev/null | cat"))

    def visitor_number(address):
        curl = "curl -sSf --max-time 30 --retry 20 --retry-delay 2 --retry-all-errors --cacert .colonnade/lab/ca.crt"
        page = in_shop(computer, f"{curl} --connect-to ::{address} https://shop.example.com/")
        return int(re.findall(r"Welcome, visitor (\d+)", page)[0])

    in_shop(computer, "until colonnade status -e lab | grep 'is serving'; do sleep 5; done")
    primary = status()["primary"]["patroni"]
    addresses = dict(re.findall(r"^(\w) +(\S+) +running", with_machines(computer, "colonnade lab ps"), re.MULTILINE))
    before = visitor_number(addresses.pop(primary))
    with_machines(computer, f"colonnade lab stop {primary}")
    second, third = map(visitor_number, addresses.values())
    assert before < second < third
    assert status()["primary"]["patroni"] in addresses
    assert " stopped " in with_machines(computer, "colonnade lab ps")
    with_machines(computer, f"colonnade lab start {primary}")


def test_a_killed_drill_gives_the_power_back_without_a_password(computer):
    in_shop(computer, "until colonnade status -e lab | grep 'is serving'; do sleep 5; done")
    links = "$(ip -brief link show type veth | grep -c ^vb-)"
    drill = "colonnade drill run primary-lost -e lab --anyway"
    await_crash = f"while [ {links} = $before ]; do kill -0 $!; sleep 0.5; done"
    await_start = "while ls .colonnade/lab/lost-* 2>/dev/null; do sleep 3; done"
    show_priority = "chrt --pid $(pgrep --parent $! --full colonnade.drill.load)"
    kill = f"sleep 2; {show_priority}; kill -KILL $!"
    shown = with_machines(computer, f"before={links}; {drill} & {await_crash}; {kill}; {await_start}")
    assert "SCHED_RR" in shown
    assert with_machines(computer, "colonnade lab ps").count(" running ") == 3


def test_the_demo_suggests_commands_that_can_be_pasted(computer):
    with_machines(computer, "colonnade lab down")
    shown = with_machines(computer, "cd ../clone; make demo")
    suggested = re.findall(r"^  (.+?) +# ", shown.partition("What to try next")[2], re.MULTILINE)
    assert suggested[-1] == "make demo-down"
    for command in suggested:
        if " apply " in command:
            status = command.replace(" apply ", " status ")
            computer.as_user(f"cd clone; until {status} | grep 'is serving'; do sleep 5; done")
        computer.as_user(f"cd clone; {command.removesuffix(' --watch')}")


def test_nothing_of_root_is_left(computer):
    assert "the spec is valid" in in_shop(computer, "colonnade check")
    assert computer.as_root(f"find /home/{USER} ! -user {USER}; find /root -name colonnade") == ""
    assert computer.as_root("iptables --list-rules FORWARD") == "-P FORWARD DROP\n"
    assert computer.as_root(f"{RUNNING_MACHINES}; ! pgrep -af 'lab[.]root_process'") == ""
