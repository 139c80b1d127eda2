"""What a request for a custom domain costs in HAProxy and nginx with 1,000 names, against one name.

Each side is a container without a network, with the real files of a site's server. Requests take the names in turn, and
ask for a static file, so that no app hides a difference. The sides take short turns: other work meets both.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from bench.row import Row, at_most, skipped
from colonnade.components.custom_domains.paths import CRT_LIST, FOLDER, ROUTES, STATES
from colonnade.components.tls.leaf import issue
from colonnade.design import design
from colonnade.lab import image
from colonnade.model.layout import Certificate
from colonnade.model.resources import File
from colonnade.model.vault import Vault
from colonnade.onhost.programs.custom_domains.registry import MOST_NAMES
from colonnade.operations.session import load_session

LIMIT = 1.05
TURNS = 60
ADDRESS = "203.0.113.11"
# One client must not meet the limits of an address: they are checked all the same.
SPEC = f"""name = "bench"
domain = "shop.example.com"
servers.all = {{ a = "{ADDRESS}" }}
certificates.from = "letsencrypt"
balance = {{ rate = 100_000_000, connections = 100_000 }}
apps.web = {{ path = ".", command = "serve", static = ".", custom_domains = "/internal/domains" }}
"""
PROXIES_READ = re.compile("/etc/(haproxy|nginx|colonnade/tls)/").match
KINDS = {"open": "a request with 1,000 custom domains, to one", "new": "  with a TLS handshake for each"}


def compared(_: Path) -> Iterable[Row]:
    root = image.find(("haproxy", "nginx"))
    if os.geteuid() != 0 or root is None:
        yield skipped(KINDS["open"], "needs root, and the image that colonnade lab up makes")
        return
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as name:
        folder = Path(name)
        (folder / "colonnade.toml").write_text(SPEC)
        files, vault = _server_files(folder / "colonnade.toml")
        with (
            _running(root, folder / "one", files | _domain_files(vault, 1)) as one,
            _running(root, folder / "many", files | _domain_files(vault, MOST_NAMES)) as many,
        ):
            for kind, title in KINDS.items():
                yield _row(title, [_pair(one, many, kind, turn) for turn in range(TURNS + 4)][4:])


def _pair(one: subprocess.Popen[str], many: subprocess.Popen[str], kind: str, turn: int) -> tuple[float, float]:
    """Returns the cost on each side. The sides go first in turn."""
    costs = {side: _microseconds(side, kind) for side in ((one, many) if turn % 2 else (many, one))}
    return costs[one], costs[many]


def _row(title: str, pairs: list[tuple[float, float]]) -> Row:
    one, many = (median(costs) for costs in zip(*pairs, strict=True))
    ratio = median(many / one for one, many in pairs)
    return at_most(title, ratio, LIMIT, "times", remark=f"{many:.0f} µs to {one:.0f} µs")


def _server_files(spec: Path) -> tuple[dict[str, str], Vault]:
    session = load_session(spec, None)
    (server,) = design(session.site, session.vault, {}).servers.values()
    files = {file.path: file.content for _, file in server.all(File) if PROXIES_READ(file.path)}
    own = {"/var/lib/colonnade-certificates/shop.example.com.pem": files["/etc/colonnade/tls/haproxy/server.pem"]}
    return {**files, **own, "/srv/colonnade/web/current/static/1k": "x" * 1024}, session.vault


def _domain_files(vault: Vault, count: int) -> dict[str, str]:
    """Returns what the daemon writes for so many names."""
    names = [f"shop.customer-{number:04}.example" for number in range(count)]
    leaves = {name: issue(vault, Certificate(name, name, FOLDER, "root", "root", (name,), name)) for name in names}
    return {
        **{f"{FOLDER}/{name}.pem": leaf.certificate + leaf.key for name, leaf in leaves.items()},
        CRT_LIST: "".join(f"{FOLDER}/{name}.pem {name}\n" for name in names),
        ROUTES: "".join(f"{name} web\n" for name in names),
        STATES: "".join(f"{name}@web {json.dumps({'state': 'active'})}\n" for name in names),
    }


@contextmanager
def _running(root: Path, folder: Path, files: dict[str, str]) -> Iterator[subprocess.Popen[str]]:
    for path, text in files.items():
        copy = folder / "server" / path.lstrip("/")
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(text)
    shutil.copy(Path(__file__).with_name("visit_names.py"), folder)
    command = [
        *("systemd-nspawn", "--quiet", f"--directory={root}", "--volatile=overlay", f"--bind-ro={folder}:/bench"),
        *(f"--machine=colonnade-bench-{folder.name}", "--private-network", "--register=no", "--keep-unit"),
        *("--as-pid2", "--pipe", "--resolv-conf=off", "--timezone=off", "python3", "/bench/visit_names.py", ADDRESS),
    ]
    # systemd-nspawn would filter every system call; on a server nobody does.
    environment, pipe = {**os.environ, "SYSTEMD_SECCOMP": "0"}, subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=environment) as process:
        yield process


def _microseconds(side: subprocess.Popen[str], kind: str) -> float:
    assert side.stdin and side.stdout
    print(kind, file=side.stdin, flush=True)
    line = side.stdout.readline()
    assert line, "the container has ended: see its standard error"
    return float(line)
