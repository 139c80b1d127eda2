"""New projects of Next.js, SvelteKit, Vite and Socket.IO, and one site with the table that `init` writes for each."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from tests.lab.node_images import FULL, build_node
from tests.lab.sites import LabSite, renamed

APPS = Path(__file__).with_name("apps")
SHOPS, CHAT = ("next", "kit", "vite"), "chat"
OLD, NEW = "one", "two"
"""The releases. Each script has its release's name in it, so no two releases share a hashed file."""


def host(name: str) -> str:
    return f"{name}.example.com"


def write_site(folder: Path) -> LabSite:
    """Generates the projects, runs `init` in each, and does what `init` asks for. Needs podman."""
    build_node(folder)
    options = [f"--build-arg=NODE={FULL}", f"--output=type=local,dest={folder}", f"--file={APPS}/projects.Dockerfile"]
    subprocess.run(["podman", "build", *options, APPS], check=True)
    specs, printed = {}, ""
    for name in (*SHOPS, CHAT):
        write_release(folder, name, OLD)
        project = LabSite(folder / name / "colonnade.toml")
        printed += project.run("init").stderr
        specs[name] = project.spec.read_text()
    site = LabSite(folder / "site/colonnade.toml")
    site.spec.parent.mkdir(exist_ok=True)
    site.spec.write_text(joined(specs))
    renamed(site.spec)
    for secret in re.findall(r"openssl rand -hex 32 \| colonnade secrets set (\w+)", printed):
        # The same in each run, because podman reuses a build whatever its secrets were.
        site.run("secrets", "set", secret, "-e", "lab", stdin="5e" * 32)
    return site


def write_release(folder: Path, name: str, release: str) -> None:
    """Writes the pages of a release into the generated project."""
    for source in filter(Path.is_file, (APPS / name).rglob("*")):
        target = folder / source.relative_to(APPS)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(source.read_text().replace("RELEASE_NAME", release))


def joined(specs: dict[str, str]) -> str:
    """Returns one spec for a folder beside the projects. Of each app, only the name, the path and the host change."""
    text = 'vip = "203.0.113.10"\n' + re.split(r"(?m)^\[apps\.", specs[SHOPS[0]])[0]
    for name, spec in specs.items():
        tables = spec[spec.index("\n[apps.") :].replace("[apps.web", f"[apps.{name}")
        text += re.sub(r'(?m)^path = "\."', f'host = "{host(name)}"\npath = "../{name}"', tables)
    return text
