"""What a case needs before or after its command, and the yardsticks. None of it counts as the command's time."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import sys
import uuid
from collections.abc import Callable
from datetime import datetime
from time import sleep

from pyrage import x25519
from tests.lab.updates import PROGRAM as REPACKAGE

from bench.command import run
from bench.commands import inputs
from bench.commands.sites import STANDBY, Failed, Site

Step = Callable[[Site], object]
AS_POSTGRES = "cd /var/lib/postgresql; runuser -u postgres --"
COLLEAGUE = str(x25519.Identity.generate().to_public())
OLD_URL = "postgresql://old:old@127.0.0.1:5599/postgres?sslmode=disable"
OLD_PROGRAMS = f"{AS_POSTGRES} /usr/lib/postgresql/17/bin"
PARSE = """
import ast, pathlib, time
began = time.perf_counter()
for path in pathlib.Path("project").rglob("*.py"):
    ast.parse(path.read_bytes())
print(time.perf_counter() - began)
"""
STAGING = """name = "{name}"
servers = {{ inherit = false, all.a = {{ address = "{address}", memory = "8G" }} }}
ssh = {{ key = "{state}/id_ed25519", known_hosts = "{state}/known_hosts" }}
"""


def does(line: str, stdin: str = "") -> Step:
    return lambda site: site.do(line, stdin)


def secrets(site: Site) -> None:
    """Gives the secrets file 30 or 300 values."""
    env_file(site)
    site.once("secrets", does("secrets import secrets.env --yes"))


def env_file(site: Site) -> None:
    lines = (f"TOKEN_{number}={uuid.uuid4()}\n" for number in range(30 * site.scale))
    (site.folder / "secrets.env").write_text("".join(lines))


def secret_commands(site: Site) -> None:
    commands = (f'TOKEN_{number}.command = "echo {uuid.uuid4()}"\n' for number in range(30 * site.scale))
    _append(site, "[secrets]\n" + "".join(commands))


def bucket(site: Site) -> None:
    lines = ('bucket = "backups"', 'endpoint = "s3.example.com"', 'access_key = "TOKEN_3"', 'secret_key = "TOKEN_4"')
    _append(site, "\n".join(("[backups]", *lines, "")))


def other_secrets_file(site: Site) -> None:
    """Leaves a copy of the secrets file, which has a change that the file lacks."""
    file, before = site.folder / "colonnade.secrets.age", site.folder / "before.age"
    shutil.copy(file, before)
    site.do("secrets set TOKEN_2", uuid.uuid4().hex)
    file.replace(site.folder / "theirs.age")
    before.replace(file)


def _append(site: Site, text: str) -> None:
    """Adds tables to the spec, until `restore_spec`."""
    restore_spec(site)
    site.spec.write_text(f"{site.spec.read_text()}# added\n{text}")


def restore_spec(site: Site) -> None:
    site.spec.write_text(site.spec.read_text().partition("# added\n")[0])


def project(site: Site) -> None:
    inputs.write_project(site.folder / "project", 300 * site.scale)


def parse_project(site: Site) -> float:
    return float(run(sys.executable, "-c", PARSE, folder=site.folder).output)


def project_to_try(site: Site) -> None:
    """Writes the benchmarks' app with a project's modules, which need no package."""
    folder = site.folder / "tried"
    inputs.write_app(folder)
    inputs.write_project(folder / "project", 300 * site.scale)
    lines = (f'name = "{site.name}-try"', 'domain = "shop.example.com"', 'servers.all.a = "203.0.113.11"')
    (folder / "colonnade.toml").write_text("\n".join((*lines, 'apps.web = { path = ".", asgi = "pages:app" }\n')))


def log_lines(site: Site) -> None:
    command = "systemd-run -q --wait --unit=colonnade-web-orders -p LogNamespace=app-web python3 -c"
    script = f"{command} {shlex.quote(inputs.CHATTER)} {100_000 * site.scale}; journalctl --namespace=app-web --sync"
    site.once("log-lines", lambda site: site.on_server(script))


def last_lines(site: Site) -> float:
    return site.do("logs -n 3 -e lab").seconds


def journalctl_grep(site: Site) -> float:
    return site.on_server("journalctl --namespace=app-web --since=-1d --grep=needle >/dev/null")


def journalctl(site: Site) -> float:
    return site.on_server("journalctl --namespace=app-web --since=-1d >/dev/null")


def new_files(site: Site) -> None:
    inputs.write_app(site.folder / "app2", 3000 * site.scale)
    (site.folder / "has-files").touch()


def new_blobs(site: Site) -> None:
    inputs.write_blobs(site.folder / "app2", 50 * site.scale)
    (site.folder / "has-files").unlink(missing_ok=True)


def changed_line(site: Site) -> None:
    """Changes a line of a deployed release of 3,000 or 30,000 files."""
    if not (site.folder / "has-files").exists():
        new_files(site)
        site.do("deploy --app app2 -e lab --yes")
    inputs.change_line(site.folder / "app2")


def changed_web(site: Site) -> None:
    inputs.change_line(site.folder / "web")


def deploy_of_few_files(site: Site) -> float:
    inputs.change_line(site.folder / "app3")
    return site.do("deploy --app app3 -e lab --yes").seconds


def changed_variable(site: Site) -> None:
    _append(site, f'[apps.web.env]\nTIMED = "{uuid.uuid4()}"\n')


def removed_app(site: Site) -> None:
    _append(site, '[apps.gone]\npath = "web"\nhost = "gone.example.com"\nasgi = "pages:app"\nworkers = 1\n')
    site.do("apply -e lab --yes --new-app gone")
    restore_spec(site)
    site.do("apply -e lab --yes")


def colleague(site: Site) -> None:
    key = (site.folder / "anna.pub").read_text().strip()
    _append(site, f'[operators]\nanna = {{ ssh_key = "{key}", secrets_key = "{COLLEAGUE}" }}\n')
    site.do("apply -e lab --yes")


def rows(site: Site) -> None:
    """Fills the database of `web` with 100 MB or 1 GB, as text."""
    site.once("rows", does("psql --app web -e lab -- -v ON_ERROR_STOP=1", _fill(site)))


def _fill(site: Site) -> str:
    return inputs.FILL.format(orders=200_000 * site.scale)


def no_dump(site: Site) -> None:
    (site.folder / "web.dump").unlink(missing_ok=True)


def dump(site: Site) -> None:
    """Leaves the rows in a dump, and not in the database."""
    if not (site.folder / "web.dump").exists():
        rows(site)
        site.do("db export web.dump --app web -e lab")
    site.do("psql --app web -e lab", "DROP TABLE IF EXISTS customers, orders, items, events")
    (site.folder / "has-rows").touch()


def pg_dump(site: Site) -> float:
    return site.on_server(f"{AS_POSTGRES} pg_dump -Fc -f yardstick.dump web")


def pg_restore(site: Site) -> float:
    site.on_server(f"{AS_POSTGRES} sh -c 'test -e yardstick.dump || pg_dump -Fc -f yardstick.dump web'")
    site.on_server(f"{AS_POSTGRES} createdb --template=template0 yardstick")
    try:
        return site.on_server(f"{AS_POSTGRES} pg_restore --jobs={os.cpu_count()} -d yardstick yardstick.dump")
    finally:
        site.on_server(f"{AS_POSTGRES} dropdb yardstick; rm yardstick.dump")


def old_database(site: Site) -> None:
    """Starts another PostgreSQL on the server, with the rows."""
    options = "-p 5599 -k /tmp -c wal_level=logical -c listen_addresses=127.0.0.1"
    site.on_server(f"{OLD_PROGRAMS}/initdb -D old -U old -A trust >/dev/null")
    site.on_server(f"{OLD_PROGRAMS}/pg_ctl -D old -w -l old/log -o '{options}' start >/dev/null")
    site.on_server("psql -q -v ON_ERROR_STOP=1 -h /tmp -p 5599 -U old postgres", _fill(site))


def end_following(site: Site) -> None:
    try:
        site.do(f"db follow --finish {OLD_URL} --app web -e lab --yes")
    finally:
        site.on_server(f"{OLD_PROGRAMS}/pg_ctl -D old -w -m immediate stop >/dev/null; rm -r old")


def backup(site: Site) -> None:
    rows(site)
    site.once("backup", does("backup now --full -e lab --yes"))


def moment(site: Site) -> str:
    """Returns a time after the last backup, which a commit follows."""
    sleep(1)
    now = datetime.now().strftime("%Y-%m-%d %H:%M:%S")
    sleep(1)
    site.do("psql --app web -e lab", "CREATE TABLE later (); DROP TABLE later")
    return now


def update(site: Site) -> None:
    """Offers the server a higher version of nginx."""
    versions = json.dumps([{"nginx": f"+bench{datetime.now():%Y%m%d%H%M%S}"}, []])
    site.on_server(f"python3 -I - {shlex.quote(versions)}", REPACKAGE.read_text())


def uploaded_files(site: Site) -> None:
    shutil.rmtree(site.folder / "uploaded", ignore_errors=True)
    inputs.write_files(site.folder / "uploaded", 1000 * site.scale)
    (site.folder / "has-uploads").touch()


def copy_into_mount(site: Site) -> float:
    """Returns the seconds in which the server copies the imported files from its own disk into the mount."""
    mount = "$(findmnt --noheadings --types fuse.juicefs --output TARGET --list --first-only)"
    site.on_server(f"mkdir /var/tmp/yardstick; cp -r {mount}/[0-9]* /var/tmp/yardstick")
    try:
        return site.on_server(f"cp -r /var/tmp/yardstick {mount}")
    finally:
        site.on_server(f"rm -r /var/tmp/yardstick {mount}/yardstick")


def imported_files(site: Site) -> None:
    if not (site.folder / "has-uploads").exists():
        uploaded_files(site)
        site.do("uploads import uploaded --app web -e lab")
    shutil.rmtree(site.folder / "exported", ignore_errors=True)


def serving(site: Site) -> None:
    for _ in range(100):
        if json.loads(site.time("status -e lab -o json").output or "{}").get("verdict") == "serving":
            return
        sleep(1)
    raise Failed("the site does not serve")


def standby(site: Site) -> None:
    """Adds a standby of one server, which follows the site."""

    def add(site: Site) -> None:
        rows(site)
        site.do("backup now --full -e lab --yes")
        site.spec.with_name("colonnade.standby.toml").write_text(STANDBY.format(name=site.name))
        site.do("lab up")
        site.do("apply -e lab-standby --yes")

    site.once("standby", add)


def taken_over(site: Site) -> None:
    standby(site)
    site.once("taken-over", does("take-over -e lab-standby --yes"))


def staging(site: Site) -> None:
    """Makes the machine of a second lab the site's environment `staging`."""
    other = Site(site.work, "staging", site.scale)
    other.write()
    other.start()
    state, address = other.folder / ".colonnade/lab", other.machines()[0]["address"]
    site.spec.with_name("colonnade.staging.toml").write_text(
        STAGING.format(name=other.name, address=address, state=state)
    )
    shutil.copy(state / "colonnade.secrets.age", site.spec.with_name("colonnade.staging.secrets.age"))


def end_staging(site: Site) -> None:
    Site(site.work, "staging", site.scale).stop()
    site.spec.with_name("colonnade.staging.toml").unlink()
