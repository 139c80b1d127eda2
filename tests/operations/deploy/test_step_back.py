"""A rollback to a release that was rolled back, and a deploy from a checkout that lacks the live commit."""

from __future__ import annotations

import asyncio
import json
import re
import subprocess
from dataclasses import replace
from functools import partial

import pytest

from colonnade.errors import UserError
from colonnade.onhost.steps.release import revision_variable
from colonnade.operations.deploy.record.step_back import announce, older_checkout
from colonnade.operations.operator import Operator


def roll_back(bench, release=None, *, ask=False):
    """Returns the live release and what was said. An operator who is asked declines."""
    said = []
    return bench.rollback(release, on_step_back=partial(announce, Operator(log=said.append), ask=ask)), said


def deploy_versions(bench, *versions):
    return [(bench.write(main=version), bench.deploy())[1] for version in versions]


def test_a_second_rollback_names_the_first_and_the_way_further_back(bench):
    a, b, c = deploy_versions(bench, "a", "b", "c")
    assert roll_back(bench, ask=True) == (b, [])
    with pytest.raises(UserError, match="confirmation required"):
        roll_back(bench, ask=True)
    assert bench.world.serving(b)
    live, (warning, hint) = roll_back(bench)
    assert live == c and warning.startswith(f"warning: release {c} was itself rolled back, by ")
    assert hint == f"  to go further back: colonnade rollback {a}"
    assert roll_back(bench, a, ask=True) == (a, [])
    assert roll_back(bench, c)[1][1] == "  the servers keep no older release"


def test_a_release_that_was_deployed_again_is_no_step_back(bench):
    _, b = deploy_versions(bench, "a", "b")
    bench.rollback()
    deploy_versions(bench, "b", "c")
    assert roll_back(bench, ask=True) == (b, [])


def git(folder, *words):
    command = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-C", folder, *words]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def commit(bench, version):
    bench.write(main=version)
    git(bench.folder, "add", ".")
    git(bench.folder, "commit", "-m", version)


def revisions(bench):
    """Returns the values of COLONNADE_REVISION in the live release of all app servers."""
    texts = (bench.world.machines[name].text("current/release.env") for name in ("app1", "app2"))
    return {value for text in texts for value in re.findall(r'(?m)^COLONNADE_REVISION="(.*)"', text) or [None]}


def test_the_app_gets_the_first_commit_of_its_release(bench):
    bench.deploy()
    assert revisions(bench) == {None}
    git(bench.folder, "init", "-b", "main")
    commit(bench, "1")
    first, release = git(bench.folder, "rev-parse", "--short", "HEAD"), bench.deploy()
    assert revisions(bench) == {first}
    commit(bench, "2")
    git(bench.folder, "tag", "v2")
    bench.deploy()
    assert revisions(bench) == {"v2"}
    commit(bench, "1")
    assert bench.deploy() == release
    assert revisions(bench) == {first}
    git(bench.folder, "tag", "v3")
    bench.again = True
    bench.deploy()
    assert revisions(bench) == {"v3"}


@pytest.mark.parametrize("revision", ["a\nPATH=/tmp", "a\n", "a\0", 7])
def test_a_revision_sets_no_other_variable(tmp_path, revision):
    (tmp_path / "release.json").write_text(json.dumps({"revision": revision}))
    assert revision_variable(str(tmp_path)) == ""


@pytest.mark.parametrize(("revision", "written"), [("v1.0-größe", "v1.0-größe"), ('a"$b`\\', r"a\"\$b\`\\")])
def test_a_revision_is_any_printable_text(tmp_path, revision, written):
    (tmp_path / "release.json").write_text(json.dumps({"revision": revision}))
    assert revision_variable(str(tmp_path)) == f'COLONNADE_REVISION="{written}"\n'


@pytest.mark.parametrize("kind", ["plain", "tagged", "after a tag", "dirty"])
def test_only_a_checkout_that_is_known_to_lack_the_live_commit_is_a_step_back(bench, tmp_path, kind):
    git(bench.folder, "init", "-b", "main")
    commit(bench, "1")
    git(tmp_path, "clone", bench.folder, "behind")
    commit(bench, "2")
    if "tag" in kind:
        git(bench.folder, "tag", "v1", "HEAD" if kind == "tagged" else "HEAD~")
    if kind == "dirty":
        bench.write(main="2, changed")
    revision, live = git(bench.folder, "describe", "--always", "--tags"), bench.deploy()
    state = asyncio.run(bench.release.servers.survey())

    def step_back(folder, release="another"):
        return older_checkout(replace(bench.app, path=folder), state, release)

    assert step_back(bench.folder) is None
    commit(bench, "3")
    assert step_back(bench.folder) is None
    git(tmp_path, "clone", "--depth=1", f"file://{bench.folder}", "shallow")
    assert step_back(tmp_path / "shallow") is None
    assert step_back(tmp_path / "servers") is None
    git(bench.folder, "checkout", "HEAD~2")
    for folder in (bench.folder, tmp_path / "behind"):
        assert (
            step_back(folder).problem == f"web: this checkout lacks commit {revision}, which is live as release {live}"
        )
        assert step_back(folder, live) is None
