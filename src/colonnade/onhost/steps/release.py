"""Keeps an app's releases on one server. Each step is atomic.

Under /srv/colonnade/APP: `layers/` (see there), `releases/ID/` (links to layers, release.env, release.json), `current`
and, for web servers, `next`, `last` and `kept-N`; `deploy.json` during a deploy; `history.jsonl`.
"""

from __future__ import annotations

import json
import os
import re
import time
from collections.abc import Mapping
from contextlib import suppress

from colonnade.onhost.lib.answers import Document, Failed
from colonnade.onhost.lib.document_versions import stamp
from colonnade.onhost.lib.files import write_atomically
from colonnade.onhost.lib.live_record import RESULTS, lines_of
from colonnade.onhost.lib.metrics import Sample, path_of, write_metrics
from colonnade.onhost.steps.layers import TERMINFO, USER_BASE, VENV, require_usable_as
from colonnade.onhost.steps.release_state import discard, history, link, loaded, one_at_a_time, root_of
from colonnade.onhost.steps.unfinished import attend

HISTORY = 200
LONGEST_REVISION = 1000


@one_at_a_time()
def add_release(app: str, release: str, layers: Mapping[str, str], record: Document) -> None:
    """Makes a release from layers that are here. `layers` has the name of each layer by its kind."""
    root = root_of(app)
    folder = f"{root}/releases/{release}"
    for kind, layer in layers.items():
        # A layer that came later would not have been looked at.
        if not os.path.isdir(f"{root}/layers/{layer}"):
            raise Failed(f"the release's {kind} folder has not arrived")
        require_usable_as(kind, f"{root}/layers/{layer}")
    os.makedirs(folder, exist_ok=True)
    for kind, layer in layers.items():
        link(f"{folder}/{kind}", f"../../layers/{layer}")
    if not os.path.exists(f"{folder}/release.json"):
        write_atomically(f"{folder}/release.json", json.dumps(stamp("release.json", record)), 0o600)
    # Where units, too, can see it.
    write_atomically(f"{folder}/runtime.{record['runtime']}", b"")
    write_atomically(f"{folder}/release.env", variables(folder, release) + revision_variable(folder), 0o600)


def revision_variable(folder: str) -> str:
    """Returns the line with the release's commit, if it has one.

    Two commits with the same files are one release, whose workers may run already. So the first commit stays.
    """
    revision = (loaded(f"{folder}/release.json") or {}).get("revision")
    # A deploy key chooses the text, and systemd refuses a file with control characters.
    if not (isinstance(revision, str) and revision.isprintable() and 0 < len(revision) <= LONGEST_REVISION):
        return ""
    escaped = re.sub(r'[\\"$`]', r"\\\g<0>", revision)
    return f'COLONNADE_REVISION="{escaped}"\n'


def variables(folder: str, release: str) -> str:
    """Returns the variables that every process of the release gets."""
    site, lines = f"{folder}/site", f"COLONNADE_RELEASE={release}\n"
    if os.path.isfile(f"{site}/{VENV}"):
        return f"{lines}PYTHONPATH={folder}/app\nTERMINFO_DIRS={site}/{TERMINFO}:/usr/share/terminfo\n"
    if os.path.isdir(f"{site}/{USER_BASE}"):
        return f"{lines}PYTHONUSERBASE={site}/{USER_BASE}\n"
    return lines


@one_at_a_time()
def set_links(app: str, links: Mapping[str, str]) -> None:
    """Points links such as `current` to releases. An empty release removes the link."""
    point(app, links)


def point(app: str, links: Mapping[str, str]) -> None:
    """Points each named link of the app at a release, or removes it. Publishes the current release as a metric."""
    for name, release in links.items():
        if release:
            link(f"{root_of(app)}/{name}", f"releases/{release}")
        else:
            discard(f"{root_of(app)}/{name}")
    if current := links.get("current"):
        # Servers on two releases are an alert.
        publish_metric(f"release-{app}", Sample("colonnade_release_info", 1, {"app": app, "release": current}))


def publish_metric(name: str, sample: Sample) -> None:
    """Writes a file for node-exporter. On a full disk the way back has to work, measured or not."""
    with suppress(OSError):
        os.makedirs(os.path.dirname(path_of(name)), exist_ok=True)
        write_metrics(path_of(name), [sample], {}, durable=True)


@one_at_a_time()
def write_intent(app: str, intent: Document | None) -> None:
    """Leaves what a deploy intends for the next command. None removes it, when the deploy has ended."""
    path = f"{root_of(app)}/deploy.json"
    if intent is not None:
        attend(app)
        write_atomically(path, json.dumps(stamp("deploy.json", intent)), 0o600)
    else:
        discard(path)


@one_at_a_time()
def mark_migrated(app: str, release: str, irreversible: bool) -> None:
    """Notes that a server has run the release's migration for the whole site."""
    # A server that is behind may lack the release.
    if not os.path.isdir(f"{root_of(app)}/releases/{release}"):
        return
    for name in ("migrated", *(["irreversible"] if irreversible else [])):
        write_atomically(f"{root_of(app)}/releases/{release}/{name}", b"")


@one_at_a_time()
def forget_migration(app: str, release: str) -> None:
    """Removes what an earlier deploy of this release has left, before the release's migration runs again."""
    for name in ("migrated", "migrate.log"):
        discard(f"{root_of(app)}/releases/{release}/{name}")


@one_at_a_time()
def forget_all_migrations(app: str) -> None:
    """Notes that the database was replaced: the next release that needs a migration runs it again."""
    folder = f"{root_of(app)}/releases"
    for release in os.listdir(folder):
        for name in ("migrated", "irreversible"):
            discard(f"{folder}/{release}/{name}")


@one_at_a_time()
def add_to_history(app: str, line: Document) -> None:
    """Adds a line, which ends now by this server's clock. The last lines that say what is live never drop out."""
    root = root_of(app)
    lines = history(root)
    in_force = [last for part in RESULTS for last in lines_of(lines, part)[-1:]]
    older = [entry for entry in lines[:-HISTORY] if entry in in_force]
    entries = [*older, *lines[-HISTORY:], stamp("history.jsonl", {"ended": time.time(), **line})]
    write_atomically(f"{root}/history.jsonl", "".join(f"{json.dumps(entry)}\n" for entry in entries), 0o600)
