"""Applications that others wrote, each as its registry has it, and the spec that runs them."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

from tests.lab.podman import INSTALL, build_base, build_python

FOLDER = Path(__file__).with_name("foreign")
NPM = "docker.io/library/alpine:3.21"
ADDUSER = 'exec useradd -d "$3" -g "$5" -r -u "$8" "$1"'
"""`adduser NAME -h HOME -G GROUP -S -u NUMBER`, as Alpine has it; Debian's has other options."""
NODE = (
    f"{INSTALL} nodejs npm jq dumb-init passwd"
    f" && printf '#!/bin/sh\\n{ADDUSER}\\n' >/usr/local/bin/adduser && chmod +x /usr/local/bin/adduser"
)
"""A stand-in for Alpine with what redis-commander installs there."""
FETCH = f"""\
FROM {NPM} AS download
RUN cd /tmp && npm pack redis-commander@0.9.0 && tar -xzf redis-commander-*.tgz
FROM scratch
COPY --from=download /tmp/package /
"""
ALPINE = re.compile(r'apk update.*?update-ca-certificates|"[^"]*/harden.sh"', re.DOTALL)
SPEC = """\
name = "foreign"
domain = "caddy.example.com"
vip = "203.0.113.20"

[servers]
lb = { a = "203.0.113.11" }                 # a single one, as behind a provider's own
web = { a = "203.0.113.11" }
db = { a = "203.0.113.11", b = "203.0.113.12", c = "203.0.113.13" }
app = { d = "203.0.113.14", e = "203.0.113.15" }

[apps.caddy]
path = "../caddy"
dockerfile = "Dockerfile"
health = "/"

[apps.wiki]
path = "../dokuwiki"
dockerfile = "Dockerfile"
host = "wiki.example.com"
port = 80
health = "/dokuwiki/doku.php"
# Its pages are files, and begin anew with each start: a test of serving, not of keeping.
writable = ["/run/apache2", "/run/lock/apache2", "/var/log/apache2", "/var/lib/dokuwiki/data"]

[apps.music]
path = "../supysonic"
dockerfile = "Dockerfile"
host = "music.example.com"
health = "/user/login"
migrate = "python /prepare.py"

[apps.redis]
path = "../redis-commander"
dockerfile = "Dockerfile"
host = "redis.example.com"
health = "/healthcheck"
writable = ["config"]

[apps.redis.env]
REDIS_HOST = "${VALKEY_HOST}"
REDIS_PORT = "${VALKEY_PORT}"
REDIS_USERNAME = "${VALKEY_USER}"
REDIS_PASSWORD = "${VALKEY_PASSWORD}"
"""


def write_foreign(folder: Path) -> None:
    """Their sources beside the site's folder."""
    shutil.copytree(FOLDER, folder, dirs_exist_ok=True)
    build_python(folder)
    build_base(NPM, folder, NODE)
    fetch_redis_commander(folder / "redis-commander")


def fetch_redis_commander(folder: Path) -> None:
    """With its own Dockerfile, but for what only Alpine has: its package manager, and files that a script deletes."""
    words = ["podman", "build", f"--output=type=local,dest={folder}", "--file=-", str(FOLDER)]
    subprocess.run(words, input=FETCH, text=True, check=True)
    file = folder / "Dockerfile"
    text, changes = ALPINE.subn("true", file.read_text())
    assert changes == 2
    file.write_text(text)
