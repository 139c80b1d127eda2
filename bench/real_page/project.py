"""The benchmark's app as a user would set it up: `colonnade init` writes its spec and its settings."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

from bench.command import colonnade
from colonnade.errors import UserError

APP = Path(__file__).with_name("app")
OTHER_APPS = Path(__file__).with_name("other_apps")
ASGI_PACKAGES = "starlette==0.50.0\npsycopg-pool==3.2.6\n"
NODE_PACKAGES = ("express@5.1.0", "ioredis@5.8.2", "pg@8.16.3")
NODE = "env NODE_PATH=packages ./node node_app.js"
# `init` names the site and its domain after the project's folder.
NAME = "real-page"
# In the network of the servers. `init` leaves this address to the user.
VIP = "10.0.0.20"


def write_project(folder: Path, servers: int) -> Path:
    """Returns the spec of the app on so many servers with all roles."""
    project, listing = folder / NAME, folder / "servers.txt"
    shutil.copytree(APP, project, ignore=shutil.ignore_patterns(".*", "__pycache__"))
    listing.write_text("".join(f"{name} 10.0.0.{number}\n" for number, name in enumerate("abc"[:servers], 11)))
    spec = project / "colonnade.toml"
    require_command("init", str(spec), "--servers", str(listing))
    text = spec.read_text().replace("[apps.web]\n", '[apps.web]\nhealth = "/healthz"\n')
    spec.write_text(f'vip = "{VIP}"\n{text}' if servers > 1 else text)
    return spec


def add_other_apps(project: Path) -> None:
    """Adds the same page in Starlette and in Express. The release gets this computer's Node.js."""
    shutil.copytree(OTHER_APPS, project, dirs_exist_ok=True, ignore=shutil.ignore_patterns("__pycache__"))
    with (project / "requirements.txt").open("a") as requirements:
        requirements.write(ASGI_PACKAGES)
    if not (node := shutil.which("node")):
        raise UserError("node", "is not installed", "apt-get install nodejs npm")
    shutil.copy(node, project / "node")
    subprocess.run(["npm", "install", "--silent", "--no-save", "--prefix", project, *NODE_PACKAGES], check=True)
    # A release leaves node_modules out.
    (project / "node_modules").rename(project / "packages")


def choose_app(spec: Path, line: str) -> None:
    """Replaces the line of the spec that names the app's program."""
    spec.write_text(re.sub(r"(?m)^(wsgi|asgi|command) = .*", line, spec.read_text()))


def set_memory(spec: Path, memory: str) -> None:
    """Gives each server so much memory, in place of the lab's 768 MB."""
    address = r'\b([abc]) = ("10\.0\.0\.\d+")'
    spec.write_text(re.sub(address, rf'\1 = {{ address = \2, memory = "{memory}" }}', spec.read_text()))


def add_page_cache(spec: Path) -> None:
    spec.write_text(spec.read_text().replace("[apps.web]\n", "[apps.web]\npage_cache = true\n"))


def require_command(*words: str) -> None:
    """Raises UserError unless this command of colonnade succeeds."""
    done = colonnade(*words)
    if done.code:
        raise UserError(f"colonnade {words[0]}", f"it ended with {done.code}", detail=done.errors)
