"""What was written against a release keeps working: today's public surface has all that each release had.

When a test fails here, bring the name back. A record is never edited.
"""

from __future__ import annotations

import json
import re
from dataclasses import replace
from functools import cache

import pytest

from colonnade.operations.deploy.build.check import check
from colonnade.operations.deploy.build.wheels import Target
from colonnade.spec import load
from colonnade.spec.renamed_keys import RENAMED
from tests.promises.releases import RELEASES, record_path
from tests.promises.specs import write_project
from tests.promises.surface import limits, surface
from tests.sites import VAULT

each_release = pytest.mark.parametrize("commit", RELEASES, ids=lambda commit: commit[:7])


@cache
def recorded(commit):
    return json.loads(record_path(commit).read_text())


def is_renamed(name):
    """Such a key is not in the schema, and is still read."""
    return any(re.match(rf"{re.escape(old)}[.: ]", name) for old in RENAMED)


@each_release
def test_specs_pass_check_and_no_name_is_gone(commit, tmp_path):
    """One test, since alerts and variables are those of the specs."""
    specs = recorded(commit)["specs"].items()
    sites = [load(write_project(spec, tmp_path / name)).site for name, spec in specs]
    for app in (app for site in sites for app in site.apps):
        # Images need podman or docker.
        if not app.image:
            # For the app's version of Python, without asking conda-forge for its build.
            check(replace(app, python=None), Target(app.python or "3.13", "x86_64"), print, tmp_path / "cache")
    today = surface(sites, VAULT)
    today["spec keys"] += [name for name in recorded(commit)["names"]["spec keys"] if is_renamed(name)]
    before = recorded(commit)["names"].items()
    gone = [f"{kind}: {name}" for kind, names in before for name in names if name not in today[kind]]
    assert not gone, "\n".join(gone)


@each_release
def test_no_range_of_a_key_is_narrower(commit):
    for key, (least, greatest) in limits().items():
        if key in recorded(commit)["limits"]:
            was_least, was_greatest = recorded(commit)["limits"][key]
            assert least is None or (was_least is not None and least <= was_least), key
            assert greatest is None or (was_greatest is not None and greatest >= was_greatest), key
