"""Releases of the guestbook for tests: good ones and such as fail in every way, made by editing a copy of it."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

from colonnade.model.site import Role
from tests.lab.sites import COMMAND, POOLED, LabSite
from tests.lab.traffic import traffic

# At the end of a module of the app. A hang is an import that never comes to its end.
CRASH = '\nraise SystemExit("no such table: visitors")\n'
HANG = "\nimport time\n\ntime.sleep(600)\n"
SICK = """
import time as _time
from starlette.responses import PlainTextResponse as _Text

_born = _time.monotonic()


async def healthz(request):
    late = _time.monotonic() - _born > 5
    return _Text("tired\\n" if late else "ok\\n", 500 if late else 200)
"""
MIGRATION = '\nraise SystemExit("column visitors.age is gone")\n'


@contextmanager
def rewritten(file: Path, text: str) -> Iterator[None]:
    """Another text in a file; afterwards it is as it was."""
    before = file.read_text()
    file.write_text(text)
    try:
        yield
    finally:
        file.write_text(before)


def edited(site: LabSite, module: str, text: str) -> AbstractContextManager[None]:
    """A module of the app with a text at its end."""
    file = site.spec.parent / "guestbook" / module
    return rewritten(file, file.read_text() + text)


def configured(site: LabSite, *lines: str) -> AbstractContextManager[None]:
    """More keys of the app in the spec. They replace the app's own `watch`."""
    text = site.spec.read_text()
    if any(line.startswith("watch =") for line in lines):
        text = re.sub(r"(?m)^watch = .*\n", "", text)
    text = re.sub(r"^\[apps\.web\]$", "\n".join(("[apps.web]", *lines)), text, flags=re.M)
    return rewritten(site.spec, text)


@contextmanager
def applied(site: LabSite, tables: str) -> Iterator[None]:
    """More tables in the spec, and applied; afterwards the site is as it was too."""
    text = site.spec.read_text()
    if "[apps.web.database]" in tables:
        text = text.replace(POOLED, "")
    try:
        with rewritten(site.spec, f"{text}\n{tables}\n"):
            site.run("apply", "-e", "lab", "--yes")
            yield
    finally:
        site.run("apply", "-e", "lab", "--yes")


def deploy(site: LabSite, check: bool = True) -> subprocess.CompletedProcess[str]:
    return site.run("deploy", "-e", "lab", check=check)


def releases(site: LabSite) -> dict[str, Any]:
    found: dict[str, Any] = json.loads(site.run("releases", "-e", "lab", "-o", "json").stdout)
    return found


def live(site: LabSite) -> str:
    """The one release that runs everywhere; nothing is unfinished."""
    found = releases(site)
    assert found["unfinished"] is None
    (only,) = (each for each in found["releases"] if each["live_on"])
    serving = {server.name for role in (Role.APP, Role.WEB) for server in site.session.site.with_role(role)}
    assert serving <= set(only["live_on"])
    return str(only["release"])


def killed_at(site: LabSite, words: str) -> None:
    """A deploy whose process is killed once it has said these words."""
    command = [COMMAND, "deploy", "-e", "lab"]
    with subprocess.Popen(command, cwd=site.spec.parent, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr
        seen = next((line for line in process.stderr if words in line), None)
        process.kill()
    assert seen, f"it never said {words!r}"


def require_rolled_back(site: LabSite, module: str, text: str, *reasons: str) -> None:
    """A deploy of the module with this text at its end fails for one of the reasons, and no request does."""
    before = live(site)
    with traffic(site) as running, edited(site, module, text):
        failed = deploy(site, check=False)
    assert failed.returncode == 1
    assert "error: app1: " in failed.stderr
    assert any(reason in failed.stderr for reason in reasons), failed.stderr
    assert running.seen.failures == []
    assert live(site) == before
