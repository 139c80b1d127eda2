"""`exec --detach` on one server, with an app of Python and an app in an image. Needs podman and busybox-static."""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterator

import pytest

from tests.lab.conftest import standing
from tests.lab.machines import lost, on
from tests.lab.podman import podman
from tests.lab.sites import LabSite, renamed
from tests.lab.updates import PATCH, publish, reboot_required, updates
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
BOX = """
[apps.box]
path = "box"
dockerfile = "Dockerfile"
host = "box.example.com"
health = "/version"
workers = 1
canary = 0
keep = 2
drain = 3
"""
SPEC = f"""\
name = "detached"
domain = "shop.example.com"
servers.all.a = "203.0.113.11"

[apps.shop]
path = "shop"
wsgi = "shop:app"
workers = 1
canary = 0
drain = 3
memory = "200M"
secrets = ["TOKEN"]
{BOX}"""
APP = """\
def app(environ, start_response):
    start_response("200 OK", [])
    return [b"ok"]
"""
DOCKERFILE = """\
FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
COPY version /www/
CMD exec httpd -f -p $PORT -h /www
"""
# No process of it names the release: only its unit does.
BACKFILL = "trap 'cat /www/version; exit 7' USR1; echo begun; while :; do sleep 1; done"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("detached")
    files = {"colonnade.toml": SPEC, "shop/shop.py": APP, "box/Dockerfile": DOCKERFILE, "box/version": "first\n"}
    for name, text in {**files, "shop/requirements.txt": ""}.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    shutil.copy(str(shutil.which("busybox")), folder / "box/busybox")
    site = LabSite(folder / "colonnade.toml")
    renamed(site.spec)
    site.run("secrets", "set", "TOKEN", "-e", "lab", stdin="two\r\nlines\n")
    with podman(folder), standing(site):
        yield site


def run(site: LabSite, verb: str, *words: str, status: int = 0) -> tuple[str, str]:
    done = site.run(verb, "-e", "lab", *words, check=False, stdin="")
    print(f"$ colonnade {verb} {' '.join(words)}\n{done.stdout}{done.stderr}")
    assert done.returncode == status
    return done.stdout, done.stderr


def detach(site: LabSite, app: str, *command: str, status: int = 0) -> str:
    return run(site, "exec", "--app", app, "--detach", "--", *command, status=status)[0].strip()


def listed(site: LabSite, name: str) -> dict:
    document = site.printed_status()
    return next(command for command in document["detached"] if command["name"] == name)


def test_a_command_keeps_its_release_through_deploys_and_leaves_its_exit_status(site: LabSite) -> None:
    name = detach(site, "box", "sh", "-c", BACKFILL)
    release = listed(site, name)["release"]
    for _ in range(2):
        (site.spec.parent / "box/version").write_text(str(time.time()))
        run(site, "deploy", "--app", "box")
    assert release in on(site, "a", "ls /srv/colonnade/box/releases")
    assert f"… {name} on a has run for" in run(site, "status")[0]
    on(site, "a", f"systemctl kill --kill-whom=main -s USR1 {name}")
    until(lambda: listed(site, name)["exit_status"] == 7, "the command has not ended")
    lines = [line.partition(f"{name}: ")[2] for line in run(site, "logs", "--unit", name)[0].splitlines()]
    wanted = ["begun", "first", "ended with exit status 7"]
    assert [line for line in lines if line in wanted] == wanted
    site.await_verdict()


def test_nothing_ends_a_command_but_its_stop(site: LabSite, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GITHUB_ACTOR", "anna")
    name = detach(site, "box", "sh", "-c", "trap '' TERM; sleep 3600")
    monkeypatch.setenv("GITHUB_ACTOR", "ben")
    refusal = f"a: runs the detached command {name} of anna@"
    assert refusal in run(site, "maintenance", "on", "--pause", status=1)[1]
    spec = site.spec.read_text()
    site.spec.write_text(spec.replace(BOX, ""))
    try:
        assert refusal in run(site, "apply", "--yes", status=1)[1]
    finally:
        site.spec.write_text(spec)
    with updates(site):
        publish(site, 1, "nginx")
        reboot_required(site, "a")
        patched = site.run(*PATCH, check=False)
        on(site, "a", "rm /run/reboot-required")
    print(patched.stdout, patched.stderr)
    assert patched.returncode == 1 and "which a reboot would end; a is in rotation" in patched.stderr
    # Another app's pause is not its concern.
    run(site, "maintenance", "on", "--pause", "--app", "shop")
    run(site, "maintenance", "off", "--app", "shop")
    assert listed(site, name)["state"] == "running"
    stopped = run(site, "exec", "--stop", name)[0]
    assert "ended by signal KILL" in stopped and "stopped by ben@" in stopped
    assert run(site, "exec", "--stop", name)[0] == stopped


def test_a_command_that_fails_at_once_fails_exec(site: LabSite) -> None:
    name = detach(site, "shop", "sh", "-c", 'printf %s "$TOKEN" | od -An -c; exit 3', status=3)
    assert "two\\r\\nlines" in run(site, "logs", "--app", "shop", "--unit", name)[0].replace(" ", "")
    detach(site, "shop", "no-such-program", status=127)
    assert "no detached command has this name" in run(site, "exec", "--stop", "patroni", status=64)[1]


def test_a_crash_of_the_server_is_listed_and_nothing_runs_again(site: LabSite) -> None:
    name = detach(site, "shop", "python", "-c", "import time; time.sleep(3600)")
    with lost(site, "a"):
        pass
    assert listed(site, name)["state"] == "interrupted"
    assert f"✗ {name} on a was interrupted" in run(site, "status")[0]
