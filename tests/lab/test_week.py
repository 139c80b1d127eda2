"""A team's week with a Django project on one server, and colonnade installed from its wheel.

The tests are the steps of one story, in order. Ada makes the site, Ben joins her, and then Ada's laptop is lost.
"""

from __future__ import annotations

import json
import re
import signal
import subprocess
from dataclasses import dataclass
from time import monotonic, sleep

import pytest

from tests.lab.django_projects import run_tool
from tests.lab.installed import build_wheel, install
from tests.lab.sites import renamed
from tests.lab.team import SECRETS, Laptop

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
DJANGO, DOMAIN, SECOND_DOMAIN = "django==5.2.9", "shop.example.com", "store.example.org"
APPLY, REMOVE = "colonnade apply -e lab --yes", "colonnade operators remove ada --secret-key replace -e lab --yes"
LINE = "colonnade operators line {} --ssh-key .colonnade/lab/id_ed25519.pub"
VIEWS = """
import os
from django.http import HttpResponse

urlpatterns += [
    path("variable/<name>", lambda request, name: HttpResponse(os.environ.get(name, "not set"))),
    path("checkout", lambda request: {}["no such basket"]),
]
"""
DOTENV = """# From the old host.
export MAIL_PASSWORD="first # one"
STRIPE_KEY='sk_$first'
DATABASE_URL=postgres://old.example.com/shop
"""


@dataclass
class Team:
    ada: Laptop
    ben: Laptop
    address: str

    def curl(self, path, *options, host=DOMAIN):
        """As a visitor, who trusts only the lab's public CA."""
        words = ["curl", "-sS", "--cacert", self.ada.site.state / "internet-ca.pem", *options]
        return subprocess.check_output(
            [*words, "--resolve", f"{host}:443:{self.address}", f"https://{host}{path}"], text=True
        )

    def variable(self, name, host=DOMAIN):
        return self.curl(f"/variable/{name}", host=host)

    def certificate_key(self, host):
        client = f"openssl s_client -connect {self.address}:443 -servername {host} 2>/dev/null"
        return self.ben.run(f"{client} | openssl x509 -pubkey -noout")

    def on_server(self, command):
        return self.ben.run(self.ben.ssh(self.address, command))

    def sleeping(self):
        """Return the arguments of the test's `sleep` commands that run on the server."""
        return sorted(re.findall(r"sleep (100\d)$", self.on_server("pgrep -ax sleep || true"), re.MULTILINE))


def await_true(condition):
    deadline = monotonic() + 120
    while not condition():
        assert monotonic() < deadline
        sleep(0.5)


def new_project(ada):
    ada.run("git init -q -b main && git init -q --bare ../../origin && git remote add origin ../../origin")
    run_tool(ada.project, DJANGO, "django-admin", "startproject", "shop", ".")
    with (ada.project / "shop/urls.py").open("a") as file:
        file.write(VIEWS)
    (ada.project / "requirements.txt").write_text(f"{DJANGO}\n")
    ada.run("echo a 203.0.113.2 | colonnade init --servers - && printf '%s\\n' .colonnade __pycache__ >>.gitignore")
    renamed(ada.site.spec)
    ada.edit("[apps.web]\n", '[certificates]\nfrom = "letsencrypt"\n\n[apps.web]\n')


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    folder = tmp_path_factory.mktemp("week")
    command = install(build_wheel(folder), folder)
    ada, ben = (Laptop(name, folder / name, command) for name in ("ada", "ben"))
    new_project(ada)
    try:
        ada.run("colonnade lab down && colonnade lab up")
        machines = json.loads(ada.run("colonnade lab ps -o json"))
        yield Team(ada, ben, next(machine["address"] for machine in machines if machine["name"] == "a"))
    finally:
        ada.run("colonnade lab down")


def test_ada_imports_a_dotenv_file(team):
    (team.ada.folder / ".env").write_text(DOTENV)
    printed = team.ada.run("colonnade secrets import ../.env -e lab")
    assert "DATABASE_URL is left out" in printed
    (advised,) = (line.strip() for line in printed.splitlines() if line.strip().startswith("secrets = "))
    team.ada.edit("[apps.web]\n", f"[apps.web]\n{advised}\n")
    team.ada.run(APPLY)
    assert (team.variable("MAIL_PASSWORD"), team.variable("STRIPE_KEY")) == ("first # one", "sk_$first")
    assert team.ada.run("colonnade secrets get STRIPE_KEY -e lab") == "sk_$first\n"


def test_ada_finds_an_exception(team):
    status, request = team.curl("/checkout", "-o", "/dev/null", "-w", "%{http_code} %header{x-request-id}").split()
    assert status == "500"
    for options in ("--app web --level error", f"--request {request}"):
        await_true(lambda options=options: "KeyError" in team.ada.run(f"colonnade logs -e lab {options}", None))
        printed = team.ada.run(f"colonnade logs -e lab {options}")
        assert "Traceback (most recent call last)" in printed and "KeyError: 'no such basket'" in printed


def test_ada_adds_a_domain(team):
    team.ada.edit("[apps.web]\n", f'[apps.web]\nhost = ["{DOMAIN}", "{SECOND_DOMAIN}"]\n')
    team.ada.run(APPLY)
    assert team.variable("STRIPE_KEY", SECOND_DOMAIN) == "sk_$first"
    assert "; Secure" in team.curl("/admin/login/", "-i", host=SECOND_DOMAIN)


def test_ben_joins_with_one_line(team):
    ada, ben = team.ada, team.ben
    ada.push()
    ben.run("git clone -q -b main ../../origin . && ssh-keygen -q -t ed25519 -N '' -f .colonnade/lab/id_ed25519")
    assert "not encrypted for your key" in ben.run("colonnade secrets key; colonnade plan -e lab", 1)
    assert "Permission denied" in ben.run(ben.ssh(team.address, "true"), 255)
    ada.edit("[apps.web]\n", f"[operators]\n{ben.run(LINE.format('ben'))}\n[apps.web]\n")
    assert "ben can open colonnade.secrets.age now" in ada.run(APPLY)
    ada.push()
    ben.pull()
    assert "nothing to do" in ben.run("colonnade plan -e lab --exit-code")


def test_doctor_lists_the_keys_that_are_not_in_the_spec(team):
    ada, doctor = team.ada, "colonnade doctor -e lab -o json"

    def other_keys():
        findings = json.loads(ada.run(doctor, None))["findings"]
        return " ".join(finding["problem"] for finding in findings if "[operators]" in finding["problem"])

    listed = other_keys()
    assert ada.fingerprint() in listed and ada.run("colonnade secrets key").strip() in listed
    assert team.ben.fingerprint() not in listed
    ada.edit("[operators]\n", f"[operators]\n{ada.run(LINE.format('ada'))}")
    ada.run(APPLY)
    ada.push()
    team.ben.pull()
    assert other_keys() == ""


def test_ben_cannot_lock_himself_out(team):
    ben = team.ben
    ben.edit("\nben = ", "\n# ben = ")
    assert "you have logged in with the key of ben" in ben.run(f"{APPLY} --overwrite", 1)
    ben.run("git checkout colonnade.toml")
    assert "would be locked out" in ben.run("colonnade operators remove ben -e lab --yes", 1)
    assert "nothing to do" in ben.run("colonnade plan -e lab --exit-code")


def test_both_change_secrets_at_once(team):
    ada, ben = team.ada, team.ben
    ben.run("echo of-ben | colonnade secrets set STRIPE_KEY -e lab")
    ada.run(f"echo of-ada | colonnade secrets set MAIL_PASSWORD -e lab; {APPLY}")
    ada.push()
    assert "it lacks the change of" in ben.run(APPLY, 1)
    assert (team.variable("MAIL_PASSWORD"), team.variable("STRIPE_KEY")) == ("of-ada", "sk_$first")
    ben.commit()
    assert "CONFLICT" in ben.pull(1)
    ben.run(f"colonnade secrets merge -e lab; {APPLY}")
    ben.push()
    assert (team.variable("MAIL_PASSWORD"), team.variable("STRIPE_KEY")) == ("of-ada", "of-ben")


def test_ci_deploys_and_ben_opens_the_data(team):
    ben = team.ben
    public = ben.run("ssh-keygen -q -t ed25519 -N '' -f ../deploy; cat ../deploy.pub").strip()
    ben.edit("[apps.web]\n", f'[apps.web]\ndeploy_keys = ["{public}"]\n')
    ben.run(APPLY)
    ben.push()
    ben.run("colonnade deploy -e lab --again", COLONNADE_DEPLOY_KEY="../deploy", GITHUB_ACTOR="ada")
    ben.run("colonnade psql -e lab -- -c \"SELECT 'a password'\"", LOGNAME="ada")
    ben.run("colonnade exec -e lab -- sh -c 'exit 7'", 7)
    ben.run("colonnade db export ../dump -e lab")


def test_adas_laptop_is_lost(team):
    ada, ben = team.ada, team.ben
    ada.pull()
    known = team.variable("SECRET_KEY"), team.variable("DATABASE_PASSWORD"), team.certificate_key(SECOND_DOMAIN)
    # The thief has a shell that holds the site's lock, and a command in the app.
    thief = [
        ada.start("exec " + ada.ssh(team.address, "flock /run/colonnade.lock sleep 1001")),
        ada.start("exec colonnade exec -e lab -- sleep 1002"),
    ]
    own_shell = ben.start("exec " + ben.ssh(team.address, "sleep 1003"))
    try:
        await_true(lambda: team.sleeping() == ["1001", "1002", "1003"])
        with ben.start(f"exec {REMOVE}") as removal:
            assert any("2/3" in line for line in removal.stdout)
            removal.send_signal(signal.SIGINT)
            assert "run the same command again" in removal.stdout.read()
        assert [process.wait(60) for process in thief] == [255, 4]
        assert team.sleeping() == ["1003"]
        left = ben.run(REMOVE).partition("Left to do by hand")[2]
        assert own_shell.poll() is None
    finally:
        for process in (*thief, own_shell):
            process.kill()
            process.communicate()
    assert "MAIL_PASSWORD, STRIPE_KEY" in left and "deploy keys" in left and "revoke" in left
    assert "Permission denied" in ada.run(ada.ssh(team.address, "true"), 255)
    assert "not encrypted for your key" in ada.run(
        f"cp {ben.project / SECRETS} {SECRETS}; colonnade secrets list -e lab", 1
    )
    now = team.variable("SECRET_KEY"), team.variable("DATABASE_PASSWORD"), team.certificate_key(SECOND_DOMAIN)
    assert all(before != after for before, after in zip(known, now, strict=True))
    assert "ada =" not in ben.site.spec.read_text()
    assert "nothing to do" in ben.run("colonnade plan -e lab --exit-code")


def test_the_removal_can_be_repeated_and_no_spec_undoes_it(team):
    ben, key = team.ben, team.variable("SECRET_KEY")
    assert "1/3" not in ben.run(REMOVE)
    assert team.variable("SECRET_KEY") == key
    assert "has a key that was removed" in ben.run(f"git checkout colonnade.toml; {APPLY} --overwrite", 1)


def test_events_tell_it_all(team):
    ben, events = team.ben, team.ben.events()
    assert [(event["who"], event["command"], event["status"]) for event in events] == [
        ("ada", "lab up", 0),
        *[("ada", "apply", 0)] * 4,
        ("ben", "apply --overwrite", 1),
        ("ben", "operators remove ben", 1),
        ("ada", "apply", 0),
        ("ben", "apply", 1),
        *[("ben", "apply", 0)] * 2,
        ("deploy key of web", "deploy --again", 0),
        ("ben", "psql …", 0),
        ("ben", "exec -- sh …", 7),
        ("ben", "db export ../dump", 0),
        ("ada", "exec -- sleep …", None),
        ("ben", "operators remove ada --secret-key replace", 130),
        *[("ben", "operators remove ada --secret-key replace", 0)] * 2,
        ("ben", "apply --overwrite", 1),
    ]
    keys = {"ada": team.ada.fingerprint(), "ben": ben.fingerprint(), "deploy key of web": ben.fingerprint("../deploy")}
    assert {(event["who"], event["key"]) for event in events} == set(keys.items())
    assert (events[2]["detail"], events[7]["detail"]) == ("apps.web.host", "the secrets file")
    assert events[11]["detail"].startswith("web: release ")
    # Both clients have claimed to be Ada.
    assert [event["client"].partition("@")[0] for event in events[11:13]] == ["ada", "ada"]
    assert "not ended" in ben.run("colonnade events -e lab")
    journal = team.on_server("journalctl -t colonnade-command -o cat")
    assert journal.count('event="begin"') == len(events) and 'operator="ben" command="db export ../dump"' in journal
    assert "a password" not in journal + team.on_server("cat /var/lib/colonnade-events/*")
