"""A site of three servers that a release of colonnade has set up with its own code, for its own guestbook."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade import lab
from colonnade.cli.lab import spec_of
from tests.lab.connections import complete
from tests.lab.sites import LabSite, copied, renamed
from tests.promises.releases import FIRST_FORMAT, SECOND_FORMAT, check_out, command_of

SERVERS = "a 203.0.113.11\nb 203.0.113.12\nc 203.0.113.13\n"
MIGRATE = 'migrate = "python -m guestbook.migrate"'
UPLOADS = 'uploads = "media"'
# The first format has no uploads, and its apps share a cache. The name is that of the later uploads' database.
SECOND_APP = """
[apps.uploads]
path = "files"
command = "python3 -m http.server $PORT"
host = "files.example.com"
workers = 1
"""
BACKGROUND = """
[apps.web.jobs]
tick = { command = "echo ticks", at = "*:*:0/20" }

[apps.web.processes.queue]
command = "sleep infinity"
count = 2

[apps.web.processes.port]
command = "python3 -m http.server --bind 127.0.0.1 9777"
"""


@contextmanager
def old_site(commit: str, folder: Path) -> Iterator[LabSite]:
    """With the release's command. UPGRADE_SPEC=readme gives the newest release the spec of its README."""
    release = check_out(commit, folder / "release")
    site = LabSite(folder / "site/trio/colonnade.toml", command_of(release))
    if commit in (FIRST_FORMAT, SECOND_FORMAT):
        _from_example(site, release, has_uploads=commit == SECOND_FORMAT)
    else:
        shutil.copytree(release / "examples/guestbook", site.spec.parent, ignore=shutil.ignore_patterns("*.toml"))
        {"init": _from_init, "readme": _from_readme}[os.environ.get("UPGRADE_SPEC", "init")](site, release)
        renamed(site.spec)
    with set_up_by_release(site):
        yield site


@contextmanager
def set_up_by_release(site: LabSite) -> Iterator[None]:
    """Applies and deploys the site with its own command. The folder above the spec's has the site's files alone."""
    if os.geteuid() != 0:
        pytest.fail("lab tests need root: sudo make test")
    files = site.spec.parents[1]
    # The machines are this version's, so that all tests share one image. Its state files go to a copy of the site.
    twin = LabSite(shutil.copytree(files, files.with_name("twin")) / site.spec.relative_to(files))
    twin.lab("down")
    try:
        lab.up(replace(spec_of(twin.session), state=site.state), print)
        site.run("apply", "-e", "lab", "--yes")
        site.run("deploy", "-e", "lab")
        site.await_verdict()
        yield
    finally:
        complete(site.connections.close())
        twin.lab("down")


def add_to_table(site: LabSite, table: str, *lines: str) -> None:
    head, text = f"\n[{table}]\n", site.spec.read_text()
    assert head in text
    site.spec.write_text(text.replace(head, head + "".join(f"{line}\n" for line in lines)))


def _from_example(site: LabSite, release: Path, *, has_uploads: bool) -> None:
    copied("trio", site.spec.parents[1], BACKGROUND + ("" if has_uploads else SECOND_APP), release / "examples")
    if has_uploads:
        add_to_table(site, "apps.web", UPLOADS)
    else:
        (site.spec.parent / "files").mkdir()
        (site.spec.parent / "files/index.html").write_text("second app\n")


def _from_init(site: LabSite, release: Path) -> None:
    """What `init` writes, with the answer to its question, uploads, processes and a job."""
    site.run("init", "--servers", "-", "--yes", stdin=SERVERS)
    site.spec.write_text(site.spec.read_text() + BACKGROUND + "overlap = false\n")
    add_to_table(site, "apps.web", MIGRATE, UPLOADS)


def _from_readme(site: LabSite, release: Path) -> None:
    """The README's first spec, with the guestbook's names and its migration."""
    spec = re.findall(r"```toml\n(.*?)```", (release / "README.md").read_text(), flags=re.S)[0]
    site.spec.write_text(spec.replace('"shop.main:app"', f'"guestbook.main:app", {MIGRATE}').replace("shop", "trio"))
