"""Apps in images on three servers: a static program without a shell, and PHP behind Apache, which wants port 80.

They need podman and busybox-static on this computer. The base of the second comes from its Debian mirror.
"""

from __future__ import annotations

import os
import pty
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.podman import INSTALL, build_base, podman
from tests.lab.sites import LabSite, copied
from tests.lab.visits import visits
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]
SHOP, NOTE, PHP = "shop.example.com", "note.example.com", "php.example.com"
APPS = f"""
[apps.shop]
path = "../shop"
dockerfile = "Dockerfile"
host = "{SHOP}"
port = 3000
health = "/index.html"
start = 12
drain = 30
static = "assets"
writable = ["spool"]
uploads = "media"
migrate = "echo migrated"

[apps.shop.processes]
queue = "busybox sh -c 'while :; do echo waits; sleep 5; done'"

[apps.shop.jobs]
tidy = {{ command = "busybox sh -c 'echo tidied in $PWD; sleep 9; exit 3'", at = "yearly" }}

[apps.note]
path = "../note"
dockerfile = "Dockerfile"
host = "{NOTE}"
health = "/index.html"

[apps.php]
path = "../php"
dockerfile = "Dockerfile"
host = "{PHP}"
port = 80
health = "/index.php"
writable = ["/run/apache2", "/run/lock/apache2", "/var/log/apache2"]
"""
DOCKERFILE = """\
FROM scratch
COPY busybox /bin/busybox
WORKDIR /www
COPY . .
ENV GREETING="from the image" DATABASE_URL="the site's counts"
CMD ["/bin/busybox", "httpd", "-f", "-v", "-p", "3000", "-h", "/www"]
"""
NOTE_DOCKERFILE = """\
FROM scratch
COPY busybox /bin/busybox
# As in Alpine, the shell and all other programs are links to busybox.
RUN ["/bin/busybox", "--install", "-s", "/bin"]
COPY index.html /www/
CMD exec httpd -f -p $PORT -h /www
"""
ASGI = """\
async def app(scope, receive, send):
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"from asgi\\n"})
"""
PHP_BASE = "localhost/colonnade-test-php"
PHP_DOCKERFILE = f"""\
FROM {PHP_BASE}
RUN {INSTALL} gosu
COPY log.conf /etc/apache2/conf-enabled/
COPY index.php /var/www/html/
ENTRYPOINT ["gosu", "www-data"]
CMD ["/bin/sh", "-c", ". /etc/apache2/envvars && exec apache2 -D FOREGROUND"]
"""
LOG = "ErrorLog /dev/stderr\nCustomLog /dev/stdout combined\n"


def write(folder: Path, **files: str) -> None:
    for name, text in files.items():
        path = folder / name.replace("__", "/").replace("_", ".")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("images")
    write(folder / "shop", Dockerfile=DOCKERFILE, index_html="one\n", assets__site_css="p {}", spool__first="1")
    write(folder / "note", Dockerfile=NOTE_DOCKERFILE, index_html="from an image\n", main_py=ASGI)
    for app in ("shop", "note"):
        shutil.copy(str(shutil.which("busybox")), folder / app / "busybox")
    write(folder / "php", Dockerfile=PHP_DOCKERFILE, log_conf=LOG, index_php="<?php echo 'PHP ', PHP_MAJOR_VERSION;")
    with podman(folder):
        build_base(PHP_BASE, folder, f"{INSTALL} apache2 libapache2-mod-php")
        with standing(copied("trio", folder, APPS)) as site:
            yield site


def test_each_image_serves(site: LabSite) -> None:
    assert asked(site, SHOP, "/index.html")[2] == "one\n"
    assert asked(site, SHOP, "/static/site.css")[2] == "p {}"
    assert asked(site, PHP, "/index.php")[2].startswith("PHP 8")


def test_workers_have_ports_of_their_own(site: LabSite) -> None:
    ports = on(site, "a", "ss -Hltn | awk '{print $4}' | sed 's/.*://'").split()
    assert "3000" not in ports
    running = on(site, "a", "systemctl list-units --state=running --plain --no-legend 'colonnade-shop@*' | wc -l")
    assert int(running) == 2


def test_a_change_and_the_way_back_fail_no_request(site: LabSite) -> None:
    page = site.spec.parent.parent / "shop/index.html"
    with visits(site, SHOP, "/index.html") as statuses:
        page.write_text("two\n")
        done = site.run("deploy", "--app", "shop", "-e", "lab")
        assert asked(site, SHOP, "/index.html")[2] == "two\n"
        site.run("rollback", "--app", "shop", "-e", "lab")
        assert asked(site, SHOP, "/index.html")[2] == "one\n"
    assert set(statuses) == {200}
    assert " MB" not in done.stderr.partition("sent:")[2]
    page.write_text("one\n")


@pytest.mark.parametrize(
    ("before", "after", "reason"),
    [
        ('"httpd", "-f"', '"false", "-f"', "keeps exiting"),
        ('["/bin/busybox", "httpd"', '["/no-such-program", "httpd"', "keeps exiting"),
        ('"3000"', '"4000"', "set port = 4000"),
        ('"3000"', '"127.0.0.1:3000"', "where web servers cannot reach it"),
    ],
    ids=["crashes", "no program", "wrong port", "loopback"],
)
def test_a_bad_image_leaves_the_old_one(site: LabSite, before: str, after: str, reason: str) -> None:
    file = site.spec.parent.parent / "shop/Dockerfile"
    file.write_text(DOCKERFILE.replace(before, after))
    try:
        with visits(site, SHOP, "/index.html") as statuses:
            failed = site.run("deploy", "--app", "shop", "-e", "lab", check=False)
    finally:
        file.write_text(DOCKERFILE)
    assert failed.returncode == 1
    assert reason in failed.stderr
    assert set(statuses) == {200}


def test_an_app_becomes_an_image_and_is_one_no_more(site: LabSite) -> None:
    image = site.spec.read_text()
    asgi = image.replace('dockerfile = "Dockerfile"\nhost = "note', 'asgi = "main:app"\nhost = "note')
    assert asgi != image
    with visits(site, NOTE, "/index.html") as statuses:
        for text, answer in ((asgi, "from asgi\n"), (image, "from an image\n")):
            site.spec.write_text(text)
            site.run("apply", "-e", "lab", "--yes")
            site.run("deploy", "--app", "note", "-e", "lab")
            assert asked(site, NOTE, "/index.html")[2] == answer
    assert set(statuses) == {200}


def test_commands_by_hand_see_the_image(site: LabSite) -> None:
    def run(command: str, on_server: str = "a") -> str:
        words = ("--app", "shop", "--on", on_server, "-e", "lab", "--", "/bin/busybox", "sh", "-c", command)
        return site.run("exec", *words).stdout.strip()

    assert run("pwd; echo $GREETING; cat spool/first") == "/www\nfrom the image\n1"
    assert "127.0.0.1:6433" in run("echo $DATABASE_URL")
    assert run("busybox id -un") == "app-shop"
    assert run("for f in /www/x /etc/x /root/x; do (: >$f) 2>/dev/null && echo $f; done; : >spool/x && echo ok") == "ok"
    run("echo seen >media/note")
    assert run("busybox cat media/note", "b") == "seen"


def test_a_command_in_the_image_gets_a_terminal(site: LabSite) -> None:
    words = ("exec", "--app", "shop", "-e", "lab", "--", "/bin/busybox", "sh", "-c", "test -t 0 && test -t 1 && pwd")
    with ExitStack() as stack:
        main, side = (stack.enter_context(os.fdopen(end, "r+b", buffering=0)) for end in pty.openpty())
        subprocess.run([site.command, *words], cwd=site.spec.parent, stdin=side, stdout=side, check=True, timeout=60)
        assert b"/www" in main.read(4096)


def test_a_job_runs_in_the_image_and_its_status_arrives(site: LabSite) -> None:
    done = site.run("run-once", "tidy", "--app", "shop", "-e", "lab", check=False)
    assert done.returncode == 3
    assert "tidied in /www" in done.stdout


def test_the_end_of_a_job_reaches_its_program(site: LabSite) -> None:
    psql = ("psql", "-e", "lab", "--app", "shop", "--", "-Atc")
    # A job skips a time from before its schedule, and from before its latest run.
    on(site, "a", "rm /srv/colonnade/shop/schedules/tidy")
    site.run(*psql, "DROP TABLE IF EXISTS colonnade.runs")
    state = "systemctl is-active colonnade-shop-tidy-run.service"
    begun = f"timeout 60 sh -c 'until {state}; do sleep 0.1; done'"
    on(site, "a", f"systemctl start --no-block colonnade-shop-tidy && {begun} && systemctl stop colonnade-shop-tidy")
    until(lambda: on(site, "a", f"{state} || true").strip() == "inactive", "the program goes on")
    # A program that nobody stops exits with 3, and a run that is stopped has failed.
    assert site.run(*psql, "SELECT status NOT IN (0, 3) FROM colonnade.runs").stdout.strip() == "t"
    reasons = site.await_verdict("degraded")["reasons"]
    assert "a: colonnade-shop-tidy.timer: its last run here failed: exit-code" in reasons
    # The next scheduled run would clear that, and is up to a year away.
    on(site, "a", "systemctl reset-failed colonnade-shop-tidy.service")


def test_what_programs_print_is_in_the_logs(site: LabSite) -> None:
    """Apache opens /dev/stdout by its name."""
    asked(site, PHP, "/index.php?remember")
    # Health checks are 18 lines a second.
    logs = ("logs", "-e", "lab", "-n", "50000", "--app")
    until(lambda: "?remember" in site.run(*logs, "php").stdout, "the request is not in the logs")
    assert "waits" in site.run(*logs, "shop").stdout


def test_a_server_that_was_off_serves_again(site: LabSite) -> None:
    site.lab("stop", "c")
    assert asked(site, SHOP, "/index.html")[0] == 200
    site.lab("start", "c")
    site.await_verdict()
    assert "app-shop" in on(site, "c", "ps -o user:20= -C busybox")
