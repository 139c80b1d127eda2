"""A secrets file that several operators can open."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import pytest
from pyrage import x25519

from colonnade.errors import UserError
from colonnade.spec import Loaded
from colonnade.spec.secrets.operator_key import key_path, own_name, public_key
from colonnade.spec.secrets.operators import key_of, operators, share, unshare
from colonnade.spec.secrets.store import open_vault, set_secret
from tests.spec.conftest import ALL, Loads

NOW = datetime(2026, 11, 22, 12, tzinfo=UTC)


@pytest.fixture
def loaded(loads: Loads, key_folder: Path) -> Loaded:
    loaded = loads(ALL)
    open_vault(loaded, NOW)
    return loaded


def become(key: x25519.Identity) -> None:
    key_path().write_text(str(key))


def test_the_first_operator_is_in_the_list(loaded: Loaded) -> None:
    assert operators(loaded) == {public_key(): own_name()}


def test_a_colleague_opens_the_file_and_changes_it_for_both(loaded: Loaded) -> None:
    vault, mine, anna = open_vault(loaded, NOW), key_path().read_text(), x25519.Identity.generate()
    share(loaded, str(anna.to_public()), "anna")
    become(anna)
    assert open_vault(loaded, NOW) == vault
    set_secret(loaded, "API_KEY", "a")
    key_path().write_text(mine)
    assert open_vault(loaded, NOW).value("API_KEY") == "a"


def test_who_is_removed_cannot_open_what_is_written_from_then_on(loaded: Loaded) -> None:
    anna = x25519.Identity.generate()
    share(loaded, str(anna.to_public()), "anna")
    unshare(loaded, key_of(loaded, "anna"))
    become(anna)
    with pytest.raises(UserError, match="not encrypted for your key"):
        open_vault(loaded, NOW)


def test_somebody_can_always_open_it(loaded: Loaded) -> None:
    with pytest.raises(UserError, match="no other operator could open it"):
        unshare(loaded, public_key())
    assert operators(loaded)


def test_a_private_key_is_not_taken_for_a_public_one(loaded: Loaded) -> None:
    with pytest.raises(UserError, match="this is a private key") as caught:
        share(loaded, str(x25519.Identity.generate()), "anna")
    assert "AGE-SECRET" not in str(caught.value)


@pytest.mark.parametrize("key", ["", "anna", "age1", "ssh-ed25519 AAAA"])
def test_what_is_no_key_is_refused(loaded: Loaded, key: str) -> None:
    with pytest.raises(UserError, match="not a public key"):
        share(loaded, key, "anna")


def test_names_that_are_unknown_or_shared(loaded: Loaded) -> None:
    with pytest.raises(UserError, match="no operator has this name"):
        key_of(loaded, "anna")
    for _ in range(2):
        share(loaded, str(x25519.Identity.generate().to_public()), "anna")
    with pytest.raises(UserError, match="several operators"):
        key_of(loaded, "anna")
