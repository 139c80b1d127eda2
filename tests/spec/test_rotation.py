"""A rotation's steps: whatever clients present, daemons accept, in each step and between any two."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from itertools import pairwise

import pytest

from colonnade.model.revision import objection, revision_text
from colonnade.model.vault import Vault
from colonnade.spec.secrets import rotation as steps
from colonnade.spec.secrets.contents import Contents, Root, Rotation, Secret
from colonnade.spec.secrets.former_keys import with_changes
from tests.sites import VAULT, example

NOW = datetime(2026, 11, 22, 12, tzinfo=UTC)
SITE = example("pair")
APP = SITE.apps[0].name
ROOT = Root(site_key=VAULT.site_key, ca_key=VAULT.ca_key, ca_cert=VAULT.ca_cert)
BEFORE = Contents(root=ROOT, values={"API_KEY": "a"}, operators={})
PURPOSES = [steps.password_purpose(secret, app.name) for secret in list(Secret)[:3] for app in SITE.apps] + [
    "valkey/replication"
]
# Of daemons that keep one password for each user.
LOGINS = (steps.password_purpose(Secret.DATABASE, APP), "pgbouncer/metrics")

each_secret = pytest.mark.parametrize("secret", Secret)


def rotated(secret: Secret, contents: Contents = BEFORE, keep: timedelta = steps.SESSIONS) -> list[Contents]:
    """The file before, in each step, and after."""
    app = APP if secret in (Secret.DATABASE, Secret.CACHE, Secret.KEY) else None
    found = [contents, steps.begin(contents, Rotation(secret=secret, app=app, began=NOW), SITE, NOW)]
    while found[-1].rotation:
        found.append(steps.next_step(found[-1], NOW, keep))
    return found


def vaults(contents: list[Contents]) -> list[Vault]:
    return [each.vault(NOW) for each in contents]


@each_secret
def test_clients_of_one_step_are_let_in_by_daemons_of_the_next_and_the_one_before(secret: Secret) -> None:
    """An apply changes one server after the other."""
    for vault, other in pairwise(vaults(rotated(secret))):
        for purpose in PURPOSES:
            assert vault.password(purpose) in other.passwords(purpose)
            assert other.password(purpose) in vault.passwords(purpose)
        for purpose in LOGINS:
            assert vault.login("shop", purpose) in other.logins("shop", purpose)
            assert other.login("shop", purpose) in vault.logins("shop", purpose)


@each_secret
def test_no_user_has_two_passwords(secret: Secret) -> None:
    for vault in vaults(rotated(secret, rotated(Secret.DATABASE)[-1])):
        for purpose in LOGINS:
            users = [login.user for login in vault.logins("shop", purpose)]
            assert len(users) == len(set(users))


@pytest.mark.parametrize("secret", [Secret.DATABASE, Secret.CACHE])
def test_only_the_password_that_was_asked_for_changes(secret: Secret) -> None:
    before, *_, after = vaults(rotated(secret))
    changed = {purpose for purpose in PURPOSES if before.passwords(purpose) != after.passwords(purpose)}
    assert changed == {steps.password_purpose(secret, APP)}
    assert (after.ca_cert, after.site_key) == (before.ca_cert, before.site_key)


def test_the_former_key_is_accepted_for_two_weeks() -> None:
    before, *_, after = rotated(Secret.KEY)
    purpose = steps.password_purpose(Secret.KEY, APP)
    old, new = before.vault(NOW).password(purpose), after.vault(NOW).password(purpose)
    assert after.vault(NOW + timedelta(days=13)).passwords(purpose) == (new, old)
    assert after.vault(NOW + timedelta(days=15)).passwords(purpose) == (new,)


def test_a_leaked_key_ends_at_once() -> None:
    before, *_, after = rotated(Secret.KEY, keep=timedelta())
    purpose = steps.password_purpose(Secret.KEY, APP)
    assert before.vault(NOW).password(purpose) not in after.vault(NOW).passwords(purpose)


def test_a_new_ca_changes_no_password() -> None:
    before, *_, after = vaults(rotated(Secret.CA))
    assert before.ca_cert != after.ca_cert
    assert before.ca_key != after.ca_key
    assert {before.password(purpose) for purpose in PURPOSES} == {after.password(purpose) for purpose in PURPOSES}


def test_after_all_nothing_generated_is_as_before() -> None:
    start = rotated(Secret.KEY, rotated(Secret.DATABASE)[-1])[-1]
    before, *_, after = vaults(rotated(Secret.ALL, start))
    assert before.ca_key != after.ca_key
    for purpose in PURPOSES:
        assert not set(before.passwords(purpose)) & set(after.passwords(purpose))
    former = before.secret_keys(APP)
    assert [after.value(f"FORMER_SECRET_KEY_OF_{APP.upper()}_{number}") for number in (2, 1)] == former
    assert set(before.values) < set(after.values)


def test_a_kept_key_outlasts_all_rotations_but_its_own() -> None:
    contents = BEFORE
    for _ in range(2):
        contents = steps.begin(contents, Rotation(secret=Secret.ALL, began=NOW, secret_key="keep"), SITE, NOW)
        while contents.rotation:
            assert contents.vault(NOW).secret_keys(APP) == VAULT.secret_keys(APP)
            contents = Contents.model_validate_json(steps.next_step(contents, NOW, steps.SESSIONS).model_dump_json())
    assert contents.root.site_key != ROOT.site_key and contents.values == BEFORE.values
    after = rotated(Secret.KEY, contents, keep=timedelta())[-1].vault(NOW)
    assert not set(after.secret_keys(APP)) & set(VAULT.secret_keys(APP))
    assert [after.value(f"FORMER_SECRET_KEY_OF_{APP.upper()}_1")] == VAULT.secret_keys(APP)


def test_a_key_that_an_operator_replaces_is_kept() -> None:
    values = with_changes({"SECRET_KEY": "a", "API_KEY": "a"}, {"SECRET_KEY": "b", "API_KEY": "b"})
    assert values == {"SECRET_KEY": "b", "API_KEY": "b", "FORMER_SECRET_KEY_1": "a"}


@each_secret
def test_each_step_is_newer_than_the_one_before(secret: Secret) -> None:
    """The last entry is the same secrets, once the last step has reached every server."""
    *steps_, _ = vaults(rotated(secret))
    for old, new in pairwise(steps_):
        assert objection(new, {"a": revision_text(old)}) is None
        assert "older than the last one" in (objection(old, {"b": revision_text(new)}) or "")


def test_two_copies_that_were_rotated_apart_are_told_from_each_other() -> None:
    vault, other = (rotated(Secret.DATABASE)[-1].vault(NOW), rotated(Secret.CACHE)[-1].vault(NOW))
    assert vault.revision == other.revision
    assert "not the file that was applied" in (objection(vault, {"a": revision_text(other)}) or "")
    assert objection(vault, {"a": revision_text(vault)}) is None
