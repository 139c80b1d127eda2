"""A developer's working day on three servers with two apps: with a clone, one SSH key, and no key to the secrets."""

from __future__ import annotations

import json
import os
import pty
import re
import select
import shutil
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
from platformdirs import user_cache_path

from tests.lab.conftest import standing
from tests.lab.curl import asked, curl_command
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
SHOP, BLOG, SERVERS = "shop.example.com", "blog.example.com", "abc"
SPEC = """\
name = "team"
domain = "shop.example.com"
vip = "203.0.113.20"
servers.all = {{ a = "203.0.113.11", b = "203.0.113.12", c = "203.0.113.13" }}

[apps.blog]
path = "blog"
wsgi = "app:app"
host = "blog.example.com"
workers = 1
canary = 0
secrets = ["BLOG_TOKEN"]

[apps.shop]
path = "shop"
wsgi = "app:app"
migrate = "true"
workers = 1
canary = 0
watch = 30
drain = 3
secrets = ["SHOP_TOKEN"]
processes.queue = {{ command = "python3 queue_worker.py", settle = 1, drain = 600 }}
jobs.report = {{ command = "id -un", at = "2099-01-01 12:00" }}
deploy_keys = ["{ci}"]

[apps.shop.developers]
anna = "{anna}"
ben = "{ben}"
"""
APP = """\
import sys
import traceback

NAME, VERSION, IS_BROKEN = {values!r}


def app(environ, start_response):
    path, status = environ["PATH_INFO"], "200 OK"
    if path.startswith("/say/"):
        print(NAME, "says", path, file=sys.stderr)
    try:
        if path.startswith("/fail") or (IS_BROKEN and path == "/cart"):
            raise LookupError(f"{{NAME}} has no such thing")
    except LookupError:
        traceback.print_exc()
        status = "500 Internal Server Error"
    start_response(status, [])
    return [VERSION.encode()]
"""
# It never finishes its work, so each restart leaves an old copy.
QUEUE_WORKER = "import signal, time\nsignal.signal(signal.SIGTERM, signal.SIG_IGN)\ntime.sleep(9999)\n"


@dataclass(frozen=True)
class Person:
    """Has a home and a clone. Of the lab's folder the clone has all but the operator's SSH key."""

    site: LabSite
    home: Path
    is_ci: bool = False

    @property
    def clone(self) -> Path:
        return self.home / "clone"

    @property
    def key(self) -> Path:
        return self.clone / ".colonnade/lab/id_ed25519"

    def make_key(self) -> str:
        self.key.parent.mkdir(parents=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
        return self.key.with_suffix(".pub").read_text().strip()

    def pull(self) -> None:
        ignore = shutil.ignore_patterns("id_ed25519*")
        shutil.copytree(self.site.spec.parent, self.clone, ignore=ignore, dirs_exist_ok=True)

    def start(self, verb: str, *words: str, **streams) -> subprocess.Popen[str]:
        variables = {name: value for name, value in os.environ.items() if not name.startswith(("XDG_", "SSH_"))}
        variables |= {"HOME": str(self.home), "XDG_CACHE_HOME": str(user_cache_path()), "LOGNAME": "somebody"}
        variables |= {"COLONNADE_DEPLOY_KEY": str(self.key)} if self.is_ci else {}
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, **streams}
        command = [self.site.command, *verb.split(), "-e", "lab", *words]
        return subprocess.Popen(command, cwd=self.clone, env=variables, text=True, **streams)

    def run(self, verb: str, *words: str, status: int = 0, stdin: str = "") -> str:
        with self.start(verb, *words) as process:
            printed = process.communicate(stdin, timeout=400)[0]
        print(f"{self.home.name}$ colonnade {verb} {' '.join(words)}\n{printed[-3000:]}")
        assert process.returncode == status
        # The lines about a wait depend on the computer's speed.
        return re.sub(rf"(?m)^{verb.split()[0]}[a-z ]*: (working on|waiting for) .*, \d+ s\n", "", printed)

    def ssh_words(self, *options: str, user: str = "deploy-shop") -> list[str]:
        """For a client that is not colonnade."""
        hosts = f"UserKnownHostsFile={self.site.state / 'known_hosts'}"
        login = ["-F", "none", "-i", str(self.key), "-o", "IdentitiesOnly=yes", "-o", "BatchMode=yes", "-o", hosts]
        return ["ssh", *login, "-o", "ServerAliveInterval=5", *options, f"{user}@{self.site.address_of('a')}"]

    def ssh(self, *command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.ssh_words(), *command], input=stdin, capture_output=True, text=True, timeout=60)

    def write(self, version: str, *, is_broken: bool = False) -> None:
        (self.clone / "shop/app.py").write_text(APP.format(values=("shop", version, is_broken)))


@dataclass(frozen=True)
class Team:
    site: LabSite
    anna: Person
    ben: Person
    ci: Person


@pytest.fixture(scope="module")
def team(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Team]:
    folder = tmp_path_factory.mktemp("team")
    site = LabSite(folder / "operator/colonnade.toml")
    people = {name: Person(site, folder / name, is_ci=name == "ci") for name in ("anna", "ben", "ci")}
    for app in ("shop", "blog"):
        (site.spec.parent / app).mkdir(parents=True)
        files = {"app.py": APP.format(values=(app, "first", False)), "queue_worker.py": QUEUE_WORKER}
        for name, text in {**files, "requirements.txt": ""}.items():
            (site.spec.parent / app / name).write_text(text)
    site.spec.write_text(SPEC.format(**{name: person.make_key() for name, person in people.items()}))
    renamed(site.spec)
    for app in ("shop", "blog"):
        site.run("secrets", "set", f"{app.upper()}_TOKEN", "-e", "lab", stdin=f"token-of-{app}")
    with standing(site):
        for person in people.values():
            person.pull()
        yield Team(site, **people)


@contextmanager
def visitors(site: LabSite) -> Iterator[list[str]]:
    """Asks for the shop's cart a few times a second, and collects the statuses."""
    statuses, is_over = list[str](), threading.Event()
    command = curl_command(site, SHOP, "/cart", "-m", "20", "-o", os.devnull, "-w", "%{http_code}")

    def visit() -> None:
        while not is_over.wait(0.15):
            statuses.append(subprocess.run(command, capture_output=True, text=True).stdout)

    thread = threading.Thread(target=visit)
    thread.start()
    try:
        yield statuses
    finally:
        is_over.set()
        thread.join()


@contextmanager
def ended_afterwards(process: subprocess.Popen[str]) -> Iterator[subprocess.Popen[str]]:
    with process:
        try:
            yield process
        finally:
            process.kill()


def read_until(descriptor: int, text: str) -> str:
    printed = ""
    while text not in printed:
        more = os.read(descriptor, 4096) if select.select([descriptor], [], [], 90)[0] else b""
        assert more, f"{text!r} has not come: {printed}"
        printed += more.decode(errors="replace")
    return printed


def version(site: LabSite) -> str:
    return asked(site, SHOP, "/")[2]


def recorded(site: LabSite) -> set[tuple[str, str]]:
    """Returns who has run which command."""
    events = json.loads(site.run("events", "-e", "lab", "-o", "json").stdout)["events"]
    return {(event["who"], event["command"].split()[0]) for event in events}


def commands_of_shop(site: LabSite) -> str:
    units = "systemctl list-units --plain --no-legend 'colonnade-shop-exec-*' 'colonnade-shop-detached-*'"
    return "".join(on(site, server, units) for server in SERVERS)


def test_a_developer_deploys_rolls_back_and_restarts_while_a_colleague_has_a_shell(team: Team) -> None:
    site, anna = team.site, team.anna
    terminal, side = pty.openpty()
    shell = team.ben.start("exec", "--", "sh", stdin=side, stdout=side, stderr=side)
    with ended_afterwards(shell), visitors(site) as statuses:
        read_until(terminal, "$ ")
        os.write(terminal, b"test -t 0 && echo terminal of $(id -un)\n")
        read_until(terminal, "terminal of app-shop")
        anna.write("second")
        assert re.search(r"(?s)migrated on a.*shop: release \w+ is live", anna.run("deploy"))
        assert version(site) == "second"
        assert "shop: release" in anna.run("rollback")
        assert version(site) == "first"
        assert "shop: restarted, " in anna.run("restart")
        assert "shop: restarted queue, " in anna.run("restart", "queue")
        os.write(terminal, b"exit 7\n")
        assert shell.wait(60) == 7
    os.close(terminal)
    os.close(side)
    assert set(statuses) == {"200"}
    assert re.search(r"killed \d+ old copies", anna.run("restart", "--kill-old", "--yes"))
    listed = anna.run("releases")
    assert listed == site.run("releases", "-e", "lab", "--app", "shop").stdout
    assert [line.split()[2] for line in listed.splitlines()[1:]] == ["anna", "anna"]
    assert {("anna", "deploy"), ("anna", "rollback"), ("anna", "restart"), ("ben", "exec")} < recorded(site)
    assert 'text="restart shop: queue",cause="by anna"' in on(site, "a", "cat /var/lib/colonnade-metrics/key-events-*")


def test_a_developer_reads_the_lines_that_an_operator_reads_for_the_app(team: Team) -> None:
    site, anna = team.site, team.anna
    with ended_afterwards(anna.start("logs", "--follow")) as follower:
        assert follower.stdout
        read_until(follower.stdout.fileno(), "\n")
        requests = {host: asked(site, host, f"/fail-{host[:4]}")[1]["x-request-id"] for host in (BLOG, SHOP)}
        asked(site, BLOG, "/say/private")
        asked(site, SHOP, "/say/hello")
        followed = read_until(follower.stdout.fileno(), "shop says /say/hello")
    assert "blog" not in followed
    readers = "pgrep -f '^journalctl.*_NAMESPACE|^[^ ]*python3.*read-access-log.*--follow' || true"
    until(lambda: not on(site, "a", readers), "the reader outlives its developer")
    errors = anna.run("logs", "--level", "error", "--since", "10min")
    assert "LookupError: shop has no such thing" in errors and "500 GET shop.example.com/fail-shop" in errors
    assert errors == site.run("logs", "-e", "lab", "--app", "shop", "--level", "error", "--since", "10min").stdout
    assert "Started colonnade-shop@" in anna.run("logs", "--grep", "Started")
    assert re.search(r"(?s)Traceback.*LookupError", anna.run("logs", "--grep", "no such thing"))
    assert "no line of the hour before" in anna.run("logs", "--grep", "no such thing", "--until", "1h")
    request = anna.run("logs", "--request", requests[SHOP])
    assert "LookupError" in request and request == site.run("logs", "-e", "lab", "--request", requests[SHOP]).stdout
    assert "no server has logged it" in anna.run("logs", "--request", requests[BLOG], status=1)
    for log in ("requests", "access", "recent", "units --unit=colonnade-shop*"):
        sent = anna.ssh(f"colonnade-logs {log}")
        assert sent.returncode == 0 and "blog" not in sent.stdout, sent


def test_a_developer_is_on_call_for_the_app_alone(team: Team) -> None:
    site, anna = team.site, team.anna
    assert "the spec is valid" in anna.run("check")
    assert anna.run("run-once", "report").splitlines()[1] == "app-shop"
    assert ("anna", "run-once") in recorded(site)
    status = anna.run("status")
    assert re.search(r"shop\.workers +3 running +a, b, c .*\n +shop\.queue +3 running", status), status
    assert re.search(r"shop\.report +waiting +a, b, c .* 2099-", status) and "blog" not in status
    assert re.search(r"blog\.workers +3 running", site.run("status", "-e", "lab").stdout)
    for app, host in (("shop", SHOP), ("blog", BLOG)):
        asked(site, host, f"/page-of-{app}")
        query = f"psql $DATABASE_URL -c 'SELECT pg_sleep(1) AS time_of_{app}'"
        site.run("exec", "-e", "lab", "--app", app, "--", "sh", "-c", query, stdin="")
    top = anna.run("top", "--since", "1h")
    assert "/page-of-shop" in top and "time_of_shop" in top and "blog" not in top and "not seen" not in top
    for count, state in ((0, "scaled to 0"), (1, "3 running")):
        site.run("scale", "-e", "lab", f"shop.queue={count}", "--yes")
        assert re.search(rf"shop\.queue +{state}", site.run("status", "-e", "lab").stdout)


def test_a_command_has_the_apps_rights_and_no_more(team: Team) -> None:
    site, anna = team.site, team.anna
    script = """
        id -un; cat; echo $SHOP_TOKEN ${BLOG_TOKEN-none}
        psql $DATABASE_URL -Atc 'SELECT current_database(), usesuper FROM pg_user WHERE usename = current_user'
        psql ${DATABASE_URL%/*}/blog -Atc 'SELECT 1' 2>/dev/null || echo no other database
        cat /srv/colonnade/blog/current/app/app.py /etc/colonnade/apps/blog.env 2>/dev/null || echo no other files
        touch /srv/colonnade/shop/current/app/new 2>/dev/null || echo no writing
        sudo -n true 2>/dev/null || echo no root
        exit 3
    """
    printed = anna.run("exec", "--", "sh", "-c", script, stdin="input\n", status=3).splitlines()
    assert printed[:5] == ["on a", "app-shop", "input", "token-of-shop none", "shop|f"]
    assert printed[5:] == ["no other database", "no other files", "no writing", "no root"]
    assert site.run("exec", "-e", "lab", "--app", "shop", "--", "id", "-un", stdin="").stdout == "app-shop\n"
    with ended_afterwards(anna.start("exec", "--", "sh", "-c", "echo begun; sleep 600")) as command:
        assert command.stdout
        read_until(command.stdout.fileno(), "begun")
    until(lambda: not commands_of_shop(site), "the command outlives its developer")
    name = anna.run("exec", "--detach", "--", "sh", "-c", "echo filling; sleep 600").split()[0]
    assert "filling" in anna.run("logs", "--unit", name)
    assert "stopped by anna" in anna.run("exec", "--stop", name)


def test_all_else_is_refused(team: Team) -> None:
    anna, site = team.anna, team.site
    for verb in ("apply", "doctor", "psql", "events", "secrets list", "db export dump", "maintenance on"):
        assert re.fullmatch(r"error: this command needs an operator, [^.\n]*\n", anna.run(verb, status=1))
    assert "anna is not a developer of this app" in anna.run("logs", "--app", "blog", status=1)
    assert "needs an operator" in anna.run("logs", "--unit", "patroni", status=1)
    # From here on the servers refuse: the client is not colonnade.
    for command in ((), ("id",), ("colonnade-logs units --unit=colonnade-blog@1",), ("colonnade-logs units --merge",)):
        refused = anna.ssh(*command)
        assert (refused.returncode, refused.stdout) == (1, "") and refused.stderr.count("refused: ") == 1, refused
    refused = anna.ssh("colonnade-deploy", stdin='{"verb": "release", "op": "survey", "app": "blog"}\n')
    assert refused.stderr == "refused: this key is for shop, not for 'blog'\n"
    forwarding = subprocess.run(anna.ssh_words("-W", f"{site.address_of('b')}:22"), input=b"", capture_output=True)
    assert b"administratively prohibited" in forwarding.stderr
    assert b"Permission denied" in subprocess.run(anna.ssh_words(user="root"), input=b"", capture_output=True).stderr
    assert "this key can only deploy and roll back shop" in team.ci.ssh("colonnade-logs access").stderr
    refused = team.ci.ssh("colonnade-deploy", stdin='{"verb": "detached", "op": "list"}\n')
    assert refused.stderr == "refused: this key cannot ask this server for 'detached'\n"


def test_a_deploy_key_watches_visitors_warns_of_errors_and_numbers_its_changes(team: Team) -> None:
    site, ci, spec = team.site, team.ci, team.ci.clone / "colonnade.toml"
    ci.write("broken", is_broken=True)
    with visitors(site):
        assert "failed on the new workers" in ci.run("deploy", status=1)
        assert version(site) == "first"
        with rewritten(spec, spec.read_text().replace("watch = 30", "watch = 0")):
            assert "warning: visitors of shop get new errors" in ci.run("deploy")
        assert "could not read" not in ci.run("rollback")
    assert version(site) == "first"
    history = json.loads(site.run("releases", "-e", "lab", "--app", "shop", "-o", "json").stdout)["history"]
    numbers = [line["number"] for line in history]
    assert numbers == sorted(set(numbers))
    assert [line["result"].partition(":")[0] for line in history[-3:]] == ["failed", "live", "live"]


def test_the_day_goes_on_without_a_server(team: Team) -> None:
    site, anna = team.site, team.anna
    anna.write("third")
    site.lab("stop", "a")
    try:
        assert "on b\n" in anna.run("exec", "--", "true")
        started = anna.run("logs", "--grep", "Started")
        assert re.search(r"(?m)^a: ", started) and re.search(" b +colonnade-shop", started)
        assert "a cannot be reached" in anna.run("deploy", status=4)
        anna.run("deploy", "--reachable")
        assert re.search(r"anna .* b, c\n", anna.run("releases"))
        assert version(site) == "third"
    finally:
        site.lab("start", "a")
    # That server has the old release.
    assert "on b\n" in anna.run("exec", "--", "true")
    anna.run("deploy")
    site.await_verdict()
    assert re.search(r"anna .* a, b, c\n", anna.run("releases"))


def test_a_removed_developer_loses_logins_commands_and_the_lock(team: Team) -> None:
    site, anna, ben = team.site, team.anna, team.ben
    names = [person.run("exec", "--detach", "--on", "b", "--", "sleep", "900").split()[0] for person in (anna, ben)]
    stubborn = anna.start("exec", "--", "sh", "-c", "trap '' HUP TERM; echo begun; sleep 900")
    follower = anna.start("logs", "--follow")
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    holder = subprocess.Popen([*anna.ssh_words(), "colonnade-deploy"], **pipes)
    with ended_afterwards(stubborn), ended_afterwards(follower), ended_afterwards(holder):
        assert stubborn.stdout and follower.stdout and holder.stdin and holder.stdout
        print('{"verb": "lock", "holder": "ben"}', file=holder.stdin, flush=True)
        read_until(holder.stdout.fileno(), '"holder":"the developer anna: ben"')
        read_until(stubborn.stdout.fileno(), "begun")
        read_until(follower.stdout.fileno(), "\n")
        site.spec.write_text(re.sub(r"(?m)^anna = .*\n", "", site.spec.read_text()))
        applied = site.run("apply", "-e", "lab", "--yes").stderr
        print(applied)
        assert stubborn.wait(30) and holder.wait(30)
        read_until(follower.stdout.fileno(), "the connection was lost")
    assert f"b: stopped {names[0]} of anna" in applied
    assert [line.split()[0] for line in commands_of_shop(site).splitlines()] == [f"{names[1]}.service"]
    advice = applied.partition("shop has lost the developer anna")[2]
    assert "rotate -e lab database shop --now" in advice and "SHOP_TOKEN" in advice and "blog" not in advice.lower()
    assert "rotate -e lab all" in advice
    assert "login as deploy-shop was refused" in anna.run("exec", "--on", "c", "--", "true", status=4)
    assert "stopped by ben" in ben.run("exec", "--stop", names[1])
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout
    assert {("anna", "deploy"), ("anna", "exec"), ("ben", "exec")} < recorded(site)
