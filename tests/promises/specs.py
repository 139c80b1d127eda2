"""The specs of a release: its examples, and each block of TOML in its pages, completed to a whole spec."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import tomlkit

BLOCK = re.compile(r"^ *```toml\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
CERTIFICATE = Path(__file__).parents[1] / "golden/test-only-ca.pem"
SITE = {"name": "shop", "domain": "shop.example.com"}
SERVERS = {"all": {"a": "203.0.113.2", "b": "203.0.113.3", "app2": "203.0.113.4"}}
RENTED = {
    "lb": {f"lb{n}": {"address": f"10.0.0.{n}", "public": [f"203.0.113.{n}", f"2001:db8::{n}"]} for n in (2, 3)},
    **{role: {f"{role}{n}": f"10.0.{net}.{n}" for n in (1, 2, 3)} for net, role in enumerate(("web", "app", "db"), 1)},
}
"""For blocks about balancers with two addresses."""
STARTS = {"asgi", "wsgi", "command", "dockerfile", "image"}
APP_KEYS = {"static", "collect", "build"}
"""Pages show these without the heading of their table."""


def documented_specs(release):
    """Where each is written, like `docs/apps.md#2`, and the specs that it can mean, the most likely first."""
    for file in sorted(release.glob("examples/*/colonnade.toml")):
        yield str(file.relative_to(release)), [tomllib.loads(file.read_text())]
    for page in (release / "README.md", *sorted(release.glob("docs/**/*.md"))):
        for number, block in enumerate(BLOCK.findall(page.read_text()), 1):
            part = tomllib.loads(block)
            rented = {**part, "servers": RENTED | part.get("servers", {})}
            yield f"{page.relative_to(release)}#{number}", [_completed(part), _completed(rented)]


def _completed(part):
    if part.keys() <= APP_KEYS:
        part = {"apps": {"web": part}}
    spec = {**SITE, **({} if "servers" in part else {"vip": "203.0.113.10", "servers": SERVERS}), **part}
    apps = spec.get("apps", {"web": {}}).items()
    return {**spec, "apps": {name: _completed_app(app) for name, app in apps}}


def _completed_app(app):
    return {"path": ".", **({} if STARTS & app.keys() else {"wsgi": "shop:app"}), **app}


def write_project(spec, folder):
    """The spec's file, with stand-ins for the programs that it names."""
    folder = folder / "site"
    folder.mkdir(parents=True)
    for app in spec["apps"].values():
        files = {app.get("dockerfile", "README"): 'FROM scratch\nCMD ["serve"]\n'}
        if entry := app.get("asgi") or app.get("wsgi"):
            module, _, name = entry.partition(":")
            files[f"{module.replace('.', '/')}.py"] = f"def {name.removesuffix('()')}(): pass\n"
        if "static" in app:
            files[f"{app['static']}/site.css"] = ""
        for name, text in files.items():
            file = folder / app["path"] / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
    for name in re.findall(r"[\w-]+\.pem", str(spec)):
        (folder / name).write_text(CERTIFICATE.read_text())
    (folder / "colonnade.toml").write_text(tomlkit.dumps(spec))
    return folder / "colonnade.toml"
