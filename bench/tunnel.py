"""`pg_dump` through `db tunnel`, against `db export` of the same database. The two take turns, on one server."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path
from statistics import median
from time import perf_counter
from urllib.parse import urlsplit

from bench.command import COLONNADE, colonnade, seconds_of
from bench.growth import APP
from bench.row import Row, at_most, skipped
from colonnade.lab import image

TARGET = "pg_dump through db tunnel, against db export"
ROUNDS = 3
SPEC = """name = "bench-tunnel"
domain = "tunnel.example.com"
servers.all.a = "203.0.113.2"
apps.web = { path = "app", asgi = "pages:app", health = "/healthz", canary = 0 }
"""
# About 200 MB as text.
FILL = "CREATE TABLE filler AS SELECT n, now(), repeat(md5(n::text), 2) FROM generate_series(1, 2000000) AS n"


def compared(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, Path(folder, "app"), ignore=shutil.ignore_patterns(".*", "*.age", "*.toml"))
        spec = Path(folder, "colonnade.toml")
        spec.write_text(SPEC)
        site, dump = ("-e", "lab", "-f", str(spec)), Path(folder, "dump")
        exports, dumps = [], []
        try:
            seconds_of("lab", "up", "-f", str(spec))
            seconds_of("psql", *site, "--", "-c", FILL, "-c", "VACUUM filler")
            for _ in range(ROUNDS):
                exports.append(seconds_of("db", "export", str(dump), *site))
                dumps.append(_dump_through_tunnel(site, dump))
                dump.unlink()
        finally:
            colonnade("lab", "down", "-f", str(spec))
    detail = f"{median(dumps):.1f} s to {median(exports):.1f} s, medians of {ROUNDS}"
    yield at_most(TARGET, median(dumps) / median(exports), 1.5, "times", 2, detail)


def _dump_through_tunnel(site: tuple[str, ...], dump: Path) -> float:
    """Returns the seconds from the start of the tunnel to the end of the dump. pg_dump is that of the lab's image."""
    pg_dump = ["/usr/sbin/chroot", str(image.ensure(["postgresql-17"], print)), "/usr/lib/postgresql/17/bin/pg_dump"]
    began = perf_counter()
    with subprocess.Popen([COLONNADE, "db", "tunnel", *site], stdout=subprocess.PIPE, text=True) as tunnel:
        try:
            url = urlsplit(next(iter(tunnel.stdout or ())).strip())
            login = {"PGHOST": "127.0.0.1", "PGPORT": str(url.port), "PGUSER": "web", "PGPASSWORD": url.password or ""}
            with dump.open("wb") as file:
                subprocess.run([*pg_dump, "--format=custom"], env=login, stdout=file, check=True)
            return perf_counter() - began
        finally:
            # A background job ignores SIGINT.
            tunnel.terminate()
