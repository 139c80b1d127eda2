"""What follows the newest release's manual keeps working, or "What to do" in CHANGELOG.md says what to change.

When a test fails here, undo the difference, or write the step, with the name in backticks. The record is never edited.
"""

from __future__ import annotations

import json
import re
from dataclasses import replace

import pytest

from colonnade.build.check import check
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.spec import load
from tests.promises.releases import RELEASES, ROOT, record_path
from tests.promises.specs import write_project
from tests.promises.surface import limits, surface
from tests.sites import VAULT

RECORD = json.loads(record_path(RELEASES[-1]).read_text())
CHANGELOG = (ROOT / "CHANGELOG.md").read_text()


def has_step(name, changelog=CHANGELOG):
    """Returns whether "What to do" of the newest section has the name's last word in backticks.

    That word is `watch` for `apps.*.watch: integer`, and `--kept` for `colonnade backup sheet --kept`.
    """
    steps = changelog.split("\n## ")[1].partition("### What to do")[2].partition("\n### ")[0]
    words = re.findall(r"[\w-]+", " ".join(re.findall(r"`([^`]+)`", steps)))
    return re.findall(r"[\w-]+", re.sub(r"(: | of a ).*", "", name))[-1] in words


def refused_key(error):
    """Returns the key with which an error of the spec begins."""
    return error.problem.partition(": ")[0]


def test_each_refused_spec_and_each_name_that_is_gone_has_a_step(tmp_path):
    """One test, since alerts and variables are those of the specs."""
    sites, unnamed = [], []
    for name, spec in RECORD["specs"].items():
        try:
            sites.append(load(write_project(spec, tmp_path / name)).site)
        except UserError as error:
            unnamed += [] if has_step(refused_key(error)) else [f"{name}: {error}"]
    for app in (app for site in sites for app in site.apps):
        # Images need podman or docker.
        if not app.image:
            # For the app's version of Python, without asking conda-forge for its build.
            # The stand-in has no requirements: with `packages`, only a server knows which programs exist.
            stand_in = replace(app, python=None, packages=("stand-in",))
            check(stand_in, Target(app.python or "3.13", "x86_64"), print, tmp_path / "cache")
    today = surface(sites, VAULT)
    for kind, names in RECORD["names"].items():
        unnamed += [f"{kind}: {name}" for name in names if name not in today[kind] and not has_step(name)]
    assert not unnamed, "\n".join(unnamed)


def test_each_narrower_range_has_a_step():
    for key, (least, greatest) in limits().items():
        if key in RECORD["limits"] and not has_step(key):
            was_least, was_greatest = RECORD["limits"][key]
            assert least is None or (was_least is not None and least <= was_least), key
            assert greatest is None or (was_greatest is not None and greatest >= was_greatest), key


@pytest.mark.parametrize(
    ("name", "is_named"),
    [
        ("apps.*.watch: 0", True),
        ("colonnade backup sheet --kept", True),
        ("PORT of a job", True),
        ("apps.*.keep: integer", False),
        ("apps.*.drain: integer", False),
        ("apps.*.start: integer", False),
    ],
)
def test_only_backticks_in_the_newest_steps_name_a_difference(name, is_named):
    changelog = (
        "# Changelog\n\n## 2\n\n### What to do\n\n- Set `watch = 0` and `PORT` to keep them. Drop `--kept`.\n\n"
        "### Changes\n\n- `drain`\n\n## 1\n\n### What to do\n\n- `start`\n"
    )
    assert has_step(name, changelog) == is_named
