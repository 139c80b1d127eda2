"""Runs on a lab machine, and prints as JSON what is there: `look.py SINCE PART…`. Standard library only."""

import json
import os
import random
import socket
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

ETCD = ("/etc/colonnade/etcd/ask", "https://127.0.0.1:2379", "-w", "json")
CONTENT = """SELECT json_build_object(
    'rows', array(SELECT key FROM entries ORDER BY 1),
    'migrations', array(SELECT number FROM migrations ORDER BY 1),
    'runs', array(SELECT identity FROM runs WHERE at > {since} ORDER BY at))"""
# Files whose content is read. Of the others only the size is.
SAMPLE = 20


def output(*words, user=None):
    done = subprocess.run(words, capture_output=True, text=True, cwd="/", timeout=30, user=user)
    return done.stdout.strip() if done.returncode == 0 else None


def programs():
    """Return what the workers and processes of app/ledger.py say of themselves."""
    records = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError, ValueError):
            if b"ledger" in (process / "cmdline").read_bytes():
                files = [file for file in (process / "fd").iterdir() if "memfd:ledger" in link(file)]
                records += [json.loads(file.read_text()) for file in files]
    return records


def link(file):
    with suppress(OSError):
        return str(file.readlink())
    return ""


def as_postgres(database, query):
    # Debian's wrapper and runuser would take longer than the query.
    psql = max(Path("/usr/lib/postgresql").glob("*/bin/psql"), default=None)
    return psql and output(psql, "-AtXq", "-U", "postgres", "-d", database, "-c", query, user="postgres")


def database():
    """Return the role of this server's PostgreSQL, and the content of each app's database."""
    names = as_postgres("postgres", "SELECT datname FROM pg_database WHERE datname !~ '^(postgres|template)|_'")
    if names is None:
        return None
    contents = {name: as_postgres(name, CONTENT.format(since=float(sys.argv[1]))) for name in names.split()}
    return {
        "is_primary": as_postgres("postgres", "SELECT pg_is_in_recovery()") == "f",
        "apps": {name: json.loads(content) for name, content in contents.items() if content},
    }


def files():
    """Return for each uploaded file whether it is whole. A file's content is its name."""
    apps = {}
    for folder in Path("/srv/colonnade").glob("*/uploads/files"):
        with suppress(OSError):
            sizes = {file.name: file.stat().st_size for file in os.scandir(folder) if file.name[0].isdigit()}
            sample = random.sample(sorted(sizes), min(SAMPLE, len(sizes)))
            wrong = {name for name in sample if (folder / name).read_text() != name}
            apps[folder.parts[3]] = {name: size == len(name) and name not in wrong for name, size in sizes.items()}
    return apps


def disk():
    """Return the steps that have written to the disk that is mounted here, and whether its app runs from it."""
    folder = Path("/srv/colonnade-disks/index/mount/files")
    if not folder.is_dir():
        return None
    runs = False
    with suppress(OSError):
        runs = b"index.py" in Path("/proc", (folder / "pid").read_text(), "cmdline").read_bytes()
    return {"steps": (folder / "steps").read_text().split() if (folder / "steps").exists() else [], "runs": runs}


def etcd():
    """Return the hash of each member's keys at one revision."""
    if not (newest := output(*ETCD, "get", "/nothing")):
        return None
    hashes, revision = {}, json.loads(newest)["header"]["revision"]
    for member in json.loads(output(*ETCD, "member", "list") or "{}").get("members", ()):
        for url in member.get("clientURLs", ())[:1]:
            answer = output(ETCD[0], url, *ETCD[2:], "--command-timeout=2s", "endpoint", "hashkv", f"--rev={revision}")
            if answer:
                hashes[member["name"]] = json.loads(answer)[0]["HashKV"]["hash"]
    return hashes


def alerts():
    """Return the labels of the alerts that fire. None on a server without Prometheus."""
    folder = "/etc/colonnade/tls/monitor"
    options = ("--cacert", f"{folder}/ca.crt", "--cert", f"{folder}/server.crt", "--key", f"{folder}/server.key")
    if not (answer := output("curl", "-sf", *options, f"https://{socket.gethostname()}:9090/api/v1/alerts")):
        return None
    return [alert["labels"] for alert in json.loads(answer)["data"]["alerts"] if alert["state"] == "firing"]


if __name__ == "__main__":
    print(json.dumps({"at": time.time(), **{part: globals()[part]() for part in sys.argv[2:]}}))
