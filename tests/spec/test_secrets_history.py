"""Servers accept only a secrets file that descends from the file that was applied to them."""

import json
import shutil
import subprocess
from dataclasses import replace
from datetime import UTC, datetime

import pyrage
import pytest

from colonnade.model.revision import objection, revision_text
from colonnade.spec.secrets.operator_key import identity
from colonnade.spec.secrets.operators import share, unshare
from colonnade.spec.secrets.store import open_contents, read_vault, set_secret
from tests.promises.releases import RELEASES, check_out, command_of

COLLEAGUE = str(pyrage.x25519.Identity.generate().to_public())


def copy_of(loaded, name):
    copy = replace(loaded, secrets_path=loaded.secrets_path.with_name(f"{name}.age"))
    shutil.copy(loaded.secrets_path, copy.secrets_path)
    return copy


def applied(loaded):
    """What a server keeps after an apply of this file."""
    return {"a": revision_text(read_vault(loaded, datetime.now(UTC)))}


def refusal(loaded, servers):
    return objection(read_vault(loaded, datetime.now(UTC)), servers)


def remove_history(loaded, revision):
    """Makes the file one that only 0.2.0 or 0.3.0 has written."""
    document = json.loads(pyrage.decrypt(loaded.secrets_path.read_bytes(), [identity()]))
    document = {key: value for key, value in document.items() if key not in ("history", "stamps")}
    plain = json.dumps({**document, "revision": revision}).encode()
    loaded.secrets_path.write_bytes(pyrage.encrypt(plain, [identity().to_public()]))


@pytest.fixture(params=["new file", "file of a release"])
def ada(loads, request):
    loaded = loads()
    set_secret(loaded, "MAIL", "old")
    share(loaded, COLLEAGUE, "anna")
    if request.param == "file of a release":
        remove_history(loaded, 5)
    return loaded


@pytest.mark.parametrize("changes", [0, 1, 4])
def test_a_file_that_lacks_the_applied_change_is_refused_whatever_was_set_in_it(ada, changes):
    bob = copy_of(ada, "bob")
    set_secret(ada, "MAIL", "new")
    for number in range(changes):
        set_secret(bob, "PAY", str(number))
    assert "it lacks the change of 20" in refusal(bob, applied(ada))


def test_a_descendant_is_accepted_by_servers_that_have_missed_applies(ada):
    servers = {}
    for number in range(3):
        servers[str(number)] = applied(ada)["a"]
        set_secret(ada, "MAIL", str(number))
    assert refusal(ada, servers) is None


def test_removing_an_operator_is_a_change(ada):
    bob = copy_of(ada, "bob")
    unshare(ada, COLLEAGUE)
    assert refusal(bob, applied(ada))


def test_adding_an_operator_needs_no_apply(ada):
    before = applied(ada)
    share(ada, str(pyrage.x25519.Identity.generate().to_public()), "carl")
    assert applied(ada) == before


def test_a_new_file_is_refused_by_a_site_whose_file_was_never_changed(loads):
    loaded = loads()
    open_contents(loaded)
    servers = applied(loaded)
    loaded.secrets_path.unlink()
    set_secret(loaded, "MAIL", "new")
    assert "is not the file that was applied" in refusal(loaded, servers)


@pytest.mark.slow
def test_a_file_that_the_last_release_has_changed_stays_valid(loads, tmp_path):
    release, loaded = check_out(RELEASES[-1], tmp_path / "release"), loads()
    set_secret(loaded, "MAIL", "old")
    first, behind = applied(loaded), copy_of(loaded, "behind")
    subprocess.run([command_of(release), "secrets", "set", "MAIL", "-f", loaded.path], input=b"new", check=True)
    second = applied(loaded)
    set_secret(behind, "PAY", "a")
    set_secret(loaded, "PAY", "b")
    assert [refusal(loaded, first), refusal(loaded, second)] == [None, None]
    assert refusal(behind, second)
