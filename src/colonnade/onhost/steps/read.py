"""Reads what a design is compared with: the manifest's things as they are now, packages, facts. One round trip."""

from __future__ import annotations

import glob
import json
import os
import re
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import TypedDict

from colonnade.onhost.lib.answers import Document
from colonnade.onhost.lib.commands import output, run
from colonnade.onhost.lib.files import text_or_empty
from colonnade.onhost.lib.hashes import describe
from colonnade.onhost.lib.live_record import RELEASE, Report, report_of
from colonnade.onhost.lib.manifest import UNCONFIRMED, load_manifest
from colonnade.onhost.lib.postgres import RECORD as POSTGRES_RECORD
from colonnade.onhost.lib.systemd import unit_states
from colonnade.onhost.steps.app_survey import LiveApp, live_apps
from colonnade.onhost.steps.release_state import history

RELEASES = "/srv/colonnade"
UNITS = ("/etc/systemd/system", "/usr/lib/systemd/system")
# Its environment file.
WORKER = "/etc/colonnade/apps/{}-1.env"
# The first has what systemd-resolved asks; the second then names only its stub.
RESOLVERS = ("/run/systemd/resolve/resolv.conf", "/etc/resolv.conf")
MANAGER = ("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager")


class MeasuredFacts(TypedDict):
    """The fields of `Facts` in model/layout.py."""

    memory: int
    cpus: int
    debian: str
    python: str
    machine: str
    interface: str
    hostname: str
    cloud_init: bool
    public_interface: str | None
    runtimes: dict[str, str]
    worker_ports: dict[str, int]
    database_disk: int
    open_files: int
    name_servers: list[str]
    postgres_version: str
    debian_postgres: str


class ServerState(TypedDict):
    """The fields of `Actual` in model/actual.py."""

    facts: MeasuredFacts
    servers: list[Document]
    releases: dict[str, str]
    records: dict[str, Report]
    apps: dict[str, LiveApp]
    markers: list[str]
    manifest: Document
    files: dict[str, list[str] | None]
    directories: dict[str, list[str] | None]
    units: dict[str, list[str]]
    packages: list[str]
    provided: list[str]
    users: list[str]
    ports: dict[str, tuple[str, int]]


def read_server(address: str, public: Sequence[str], markers: Sequence[str] = ()) -> ServerState:
    manifest = load_manifest()
    # By name, not by content: to hash 120 MB would take longer than all the rest.
    manifest["programs"] = {path: entry for path, entry in manifest["programs"].items() if os.path.exists(path)}
    packages, provided = installed_packages()
    return {
        "facts": facts(address, public),
        "servers": manifest["servers"],
        "releases": releases(),
        "records": {app: report_of(history(f"{RELEASES}/{app}"), RELEASE, runs) for app, runs in releases().items()},
        "apps": live_apps(),
        "markers": [path for path in markers if os.path.exists(path)],
        "manifest": manifest,
        "files": lasting_files(manifest),
        "directories": {path: describe(path) for path in manifest["directories"]},
        "units": units(sorted(manifest["units"])),
        "packages": packages,
        "provided": provided,
        "users": users(),
        # Who holds which port matters only before the first apply.
        "ports": {} if manifest["units"] else listening(),
    }


def lasting_files(manifest: Document) -> dict[str, list[str] | None]:
    """Describes the manifest's files. A change that is about to undo itself does not count."""
    files = {path: describe(path) for path in manifest["files"]}
    if former := manifest.get(UNCONFIRMED):
        files[former["path"]] = former["description"]
    return files


def releases() -> dict[str, str]:
    """Returns the current release of each app."""
    try:
        names = os.listdir(RELEASES)
    except FileNotFoundError:
        return {}
    links = {name: f"{RELEASES}/{name}/current" for name in names}
    return {name: os.path.basename(os.readlink(link)) for name, link in links.items() if os.path.islink(link)}


def runtimes() -> dict[str, str]:
    """Returns the runtime of each app's current release."""
    paths = (path.split("/") for path in glob.glob(f"{RELEASES}/*/current/runtime.*"))
    return {parts[-3]: parts[-1].partition(".")[2] for parts in paths}


def worker_ports() -> dict[str, int]:
    """Returns the port of each app's first worker."""
    ports = {}
    for path in glob.glob(WORKER.format("*")):
        with open(path) as file:
            match = re.search(r'^PORT="?(\d+)', file.read(), re.MULTILINE)
        if match:
            name = os.path.basename(path)[: -len("-1.env")]
            ports[name] = int(match[1])
    return ports


def units(names: list[str]) -> dict[str, list[str]]:
    """Returns the same as `unit_states`, but faster.

    `systemctl show` takes 3 ms for each unit. Most units are active and wanted at boot, which is known without it.
    """
    running = active(names) & wanted_at_boot()
    usual = {name: ["active", "enabled", "yes"] for name in names if name in running}
    return usual | unit_states([name for name in names if name not in running])


def active(names: list[str]) -> set[str]:
    """Returns the units that run. A unit is not found under an alias."""
    done = run(["busctl", "--json=short", "call", *MANAGER, "ListUnitsByNames", "as", str(len(names)), *names])
    rows = json.loads(done.stdout)["data"][0] if done.returncode == 0 else []
    return {name for name, _, loaded, state, *_ in rows if (loaded, state) == ("loaded", "active")}


def wanted_at_boot() -> set[str]:
    """Returns the units that a `.wants` or `.requires` folder names."""
    entries = (entry for folder in UNITS for entry in os.scandir(folder))
    links = (entry.path for entry in entries if entry.name.endswith((".wants", ".requires")))
    return {name for folder in links for name in os.listdir(folder)}


def facts(address: str, public: Sequence[str]) -> MeasuredFacts:
    """Measures the server: its memory, processors, system, network and disk."""
    return {
        "memory": os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"),
        "cpus": os.cpu_count() or 1,
        # A Debian that is not released yet has no number.
        "debian": release("VERSION_ID") or release("VERSION_CODENAME"),
        "python": f"{sys.version_info.major}.{sys.version_info.minor}",
        "machine": os.uname().machine,
        "interface": interface_of(address),
        "hostname": os.uname().nodename,
        "cloud_init": os.path.exists("/etc/cloud/templates"),
        "public_interface": interface_of(public[0]) if public else None,
        "runtimes": runtimes(),
        "worker_ports": worker_ports(),
        "database_disk": disk_size("/var/lib/postgresql"),
        "open_files": open_files(),
        "name_servers": name_servers(),
        "postgres_version": postgres_version(),
        "debian_postgres": "" if postgres_version() or release("VERSION_ID") in ("12", "13") else debian_postgres(),
    }


@contextmanager
def temporary_lists() -> Iterator[list[str]]:
    """Gives the options with which apt keeps its lists in a folder that is deleted afterwards."""
    with tempfile.TemporaryDirectory(prefix="colonnade-") as folder:
        os.chmod(folder, 0o755)  # noqa: S103 - apt downloads as a user of its own
        os.makedirs(f"{folder}/lists/partial")
        yield ["-o", f"Dir::State::lists={folder}/lists", "-o", f"Dir::Cache={folder}"]


def debian_postgres() -> str:
    """Returns the major version of PostgreSQL that apt would install, or "" if apt does not know it."""
    # The lists of a new server are missing, or as old as its image.
    with temporary_lists() as places:
        run(["apt-get", "-qq", "-o", "Acquire::http::Timeout=10", *places, "update"])
        record = run(["apt-cache", *places, "--no-all-versions", "show", "postgresql"]).stdout
    return "".join(re.findall(r"(?m)^Version: (\d+)", record)[:1])


def postgres_version() -> str:
    """Returns the recorded major version of PostgreSQL, or "" if there is no record."""
    try:
        with open(POSTGRES_RECORD, errors="replace") as file:
            return file.read().strip()
    except FileNotFoundError:
        return ""


def open_files() -> int:
    """Returns systemd's own hard limit of open files."""
    with open("/proc/1/limits") as file:
        return next(int(line.split()[4]) for line in file if line.startswith("Max open files"))


def name_servers() -> list[str]:
    """Returns the server's name servers, without systemd-resolved's local stub."""
    for path in filter(os.path.exists, RESOLVERS):
        with open(path, errors="replace") as file:
            lines = [line.split() for line in file]
        addresses = [words[1] for words in lines if len(words) > 1 and words[0] == "nameserver"]
        if addresses := [address for address in addresses if address != "127.0.0.53"]:
            return addresses
    return []


def disk_size(folder: str) -> int:
    """Returns the bytes of the folder's disk, in whole GiB: the exact size can vary. The folder may not exist yet."""
    disk = os.statvfs(folder if os.path.isdir(folder) else os.path.dirname(folder))
    return max(1, disk.f_blocks * disk.f_frsize >> 30) << 30


def release(key: str) -> str:
    """Returns a value from /etc/os-release."""
    with open("/etc/os-release") as file:
        values = dict(line.rstrip().split("=", 1) for line in file if "=" in line)
    return values.get(key, "").strip('"')


def interface_of(address: str) -> str:
    """Returns the interface that has the address, or the first interface if the address is behind NAT."""
    listing = output("ip", "-o", "addr", check=False).splitlines()
    rows = [line.split() for line in listing]
    interfaces = [row[1] for row in rows if row[3].split("/")[0] == address]
    others = [row[1] for row in rows if row[1] != "lo"]
    return (interfaces or others or ["eth0"])[0]


def installed_packages() -> tuple[list[str], list[str]]:
    """Returns the installed packages, and the names that they provide. A query would take ten times as long."""
    packages, provided, name = list[str](), list[str](), ""
    with open("/var/lib/dpkg/status", encoding="utf-8", errors="replace") as file:
        for line in file:
            if line.startswith("Package: "):
                name = line[9:].strip()
            elif line.startswith("Status: ") and line.endswith(" installed\n"):
                packages.append(name)
            elif line.startswith("Provides: ") and packages[-1:] == [name]:
                provided += [entry.split()[0] for entry in line[10:].split(",")]
    return packages, provided


def users() -> list[str]:
    """Returns the names of the server's users."""
    with open("/etc/passwd") as file:
        return [line.split(":", 1)[0] for line in file]


def listening() -> dict[str, tuple[str, int]]:
    """Returns the unit or program, and the process, that listens on each port other than on loopback."""
    lines = output("ss", "-Hltnp", check=False).splitlines()
    ports = {}
    for line in lines:
        columns = line.split()
        if "pid=" not in line or columns[3].startswith(("127.", "[::1]")):
            continue
        process = int(line.split("pid=", 1)[1].split(",", 1)[0])
        ports[columns[3].rsplit(":", 1)[1]] = (unit_of(process) or line.split('"')[1], process)
    return ports


def unit_of(process: int) -> str:
    """Returns the systemd service of a process, from its control group."""
    lines = text_or_empty(f"/proc/{process}/cgroup").splitlines()
    parts = [part for line in lines for part in line.strip().split("/")]
    units = [part for part in reversed(parts) if part.endswith(".service")]
    # A user's own services belong to their manager, which systemd knows under this name.
    return next((unit for unit in units if unit.startswith("user@")), units[0] if units else "")
