"""A site of two apps with readers, and the programs with which people connect to it from this computer."""

import os
import re
import signal
import socket
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

from colonnade.lab import image
from tests.lab.sites import LabSite, renamed
from tests.lab.waiting import until
from tests.sites import ROOT

APP = 'def app(environ, start):\n    start("200 OK", [])\n    return [b"ok"]\n'
SCHEMA = """
SELECT pg_advisory_lock(1);
CREATE TABLE IF NOT EXISTS orders (id serial PRIMARY KEY);
CREATE TABLE IF NOT EXISTS users (password text);
INSERT INTO orders SELECT generate_series(1, 3) ON CONFLICT DO NOTHING;
"""
SPEC = """name = "sql"
domain = "sql.example.com"
servers.all = {{ {servers} }}
[apps.api]
host = "api.example.com"
{app}
[apps.web]
{app}
[apps.web.database.readers]
anna = {{ ssh_key = "{anna}" }}
bi = {{ ssh_key = "{bi}", tables = ["orders"], limit = 8, connections = 2 }}
"""
APP_KEYS = """path = "app"
wsgi = "shop:app"
workers = 1
canary = 0
database.pool = "session"
migrate = 'psql "$DATABASE_URL" -1 -v ON_ERROR_STOP=1 -f schema.sql'
"""


def write_project(folder, servers):
    (folder / "app").mkdir()
    (folder / "app/shop.py").write_text(APP)
    (folder / "app/schema.sql").write_text(SCHEMA)
    keys = {name: new_key(folder / name) for name in ("anna", "bi")}
    addresses = ", ".join(f'{name} = "203.0.113.{number}"' for number, name in enumerate(servers, 2))
    spec = folder / "colonnade.toml"
    spec.write_text(SPEC.format(servers=addresses, app=APP_KEYS, **keys))
    renamed(spec)
    return LabSite(spec)


def new_key(path):
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", path], check=True)
    return path.with_suffix(".pub").read_text().strip()


def migrate(site, sql):
    (site.spec.parent / "app/schema.sql").write_text(sql + SCHEMA)
    site.run("deploy", "--app", "web", "-e", "lab")


@cache
def program(name):
    """Returns the command for a client of the lab's image, because this computer's own may be too old."""
    return ("/usr/sbin/chroot", image.ensure(["postgresql-17"], print), f"/usr/lib/postgresql/17/bin/{name}")


@dataclass(frozen=True)
class Client:
    port: int
    user: str
    password: str
    database: str = "web"

    @property
    def variables(self):
        login = {"PGUSER": self.user, "PGPASSWORD": self.password, "PGDATABASE": self.database}
        return {"PATH": os.environ["PATH"], "PGHOST": "127.0.0.1", "PGPORT": str(self.port), **login}

    def start(self, *words):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.Popen(words, env=self.variables, text=True, **pipes)

    def psql(self):
        return self.start(*program("psql"), "-AtqX", "-v", "ON_ERROR_STOP=1")

    def ask(self, sql):
        """Returns what psql prints, also its error."""
        return self.psql().communicate(sql, timeout=120)[0].strip()

    def dump(self, *options):
        process = self.start(*program("pg_dump"), *options)
        output, _ = process.communicate(timeout=120)
        assert process.returncode == 0, output
        return output

    def count_with_jdbc(self, connections):
        subprocess.run([ROOT / "scripts/setup", "lab", "tests", "java"], check=True)
        java = ["java", "-cp", "/usr/share/java/postgresql.jar", Path(__file__).with_name("Count.java")]
        process = self.start(*java, f"jdbc:postgresql://127.0.0.1:{self.port}/{self.database}", str(connections))
        return process.communicate(timeout=120)[0].splitlines()

    @contextmanager
    def open_transaction(self):
        """Yields a psql that has read the orders, and has turned off all limits that a session can."""
        with self.psql() as console:
            print("SET statement_timeout = 0; BEGIN; SELECT count(*) FROM orders;", file=console.stdin, flush=True)
            assert console.stdout.readline() == "3\n"
            yield console


def has_ended(console):
    output, _ = console.communicate("SELECT 'alive';", timeout=60)
    return "alive" not in output and "connection" in output


@contextmanager
def tunnel(site, *options):
    """Yields a client of `db tunnel`, and presses Ctrl-C at the end."""
    words = [site.command, "db", "tunnel", "--app", "web", "-e", "lab", *options]
    process = subprocess.Popen(words, cwd=site.spec.parent, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        url = urlsplit(process.stdout.readline().strip())
        assert url.hostname == "127.0.0.1"
        yield Client(url.port, url.username, url.password, url.path[1:])
    finally:
        process.send_signal(signal.SIGINT)
        _, errors = process.communicate(timeout=60)
        print(errors)
    assert process.returncode == 0
    assert "Traceback" not in errors


def ssh(site, key, server, user="sql-reader"):
    options = ["BatchMode=yes", "IdentitiesOnly=yes", "ServerAliveInterval=5", "ExitOnForwardFailure=yes"]
    options.append(f"UserKnownHostsFile={site.state / 'known_hosts'}")
    words = ["ssh", "-F", "none", "-i", site.spec.parent / key, *(f"-o{option}" for option in options)]
    return [*words, f"{user}@{site.address_of(server)}"]


@contextmanager
def reading(site, name, server, environment="lab"):
    """Yields a client behind OpenSSH's tunnel, with the settings that `db reader` prints."""
    printed = site.run("db", "reader", name, "--app", "web", "-e", environment).stdout
    settings = dict(re.split(r"  +", line) for line in printed.splitlines())
    assert site.address_of(server) in settings["SSH host"].split()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    forward = ["-N", "-p", settings["SSH port"], "-L", f"127.0.0.1:{port}:{settings['host']}:{settings['port']}"]
    client = Client(port, settings["user"], settings["password"], settings["database"])
    with subprocess.Popen([*ssh(site, name, server, settings["SSH user"]), *forward]) as process:
        try:
            until(lambda: client.ask("SELECT 1") == "1", "the reader cannot connect", 30)
            yield client
        finally:
            process.terminate()
