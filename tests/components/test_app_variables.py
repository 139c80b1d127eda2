"""What a value of `env` may refer to."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.components.app.environment import REFERENCES, SET, environment, expanded, unknown, values
from colonnade.components.shared.postgres.clients import Client
from colonnade.errors import UserError
from colonnade.model.app import App
from tests.sites import VAULT, design_of, designed, example

APP = App("shop", Path(), asgi="shop.main:app", secrets=("PAYMENT_KEY",))


def of(**env: str) -> dict[str, str]:
    app = replace(APP, env=tuple(env.items()))
    vault = replace(VAULT, values=(("PAYMENT_KEY", "sk$live"),))
    return dict(environment(design_of(replace(example("trio"), apps=(app,)), vault).layout, app))


def test_a_program_that_wants_the_parts_of_a_url() -> None:
    found = of(PG="${DATABASE_USER}@${DATABASE_HOST}:${DATABASE_PORT}/${DATABASE_NAME}", PW="${DATABASE_PASSWORD}")
    assert found["PG"] == "shop@127.0.0.1:6433/shop"
    assert found["PW"] == VAULT.password("postgres/app/shop")
    assert f":{found['PW']}@" in found["DATABASE_URL"]


def test_names_secrets_and_the_text_itself() -> None:
    found = of(
        HOSTS='["${DOMAIN}"]', KEY="live ${PAYMENT_KEY}", PLAIN="$HOME $${DOMAIN} ${ x", BROKER="${VALKEY_URL}/1"
    )
    assert found["HOSTS"] == '["trio.example.com"]'
    assert found["KEY"] == "live sk$live"
    assert found["PLAIN"] == "$HOME ${DOMAIN} ${ x"
    assert found["BROKER"] == found["VALKEY_URL"] + "/1"


def test_former_keys_are_there_only_after_a_rotation() -> None:
    layout = design_of(replace(example("trio"), apps=(APP,))).layout
    assert "SECRET_KEY_FALLBACKS" not in dict(environment(layout, APP))
    former = (("app/shop/secret_key", "old"), ("app/shop/secret_key", "older"))
    layout = design_of(replace(example("trio"), apps=(APP,)), replace(VAULT, former=former)).layout
    assert dict(environment(layout, APP))["SECRET_KEY_FALLBACKS"] == "old,older"


def test_a_host_of_its_own_is_its_domain() -> None:
    app = replace(APP, hosts=("o.example.com",), env=(("HOST", "${DOMAIN}"),))
    layout = design_of(replace(example("trio"), apps=(app,))).layout
    assert dict(environment(layout, app))["HOST"] == "o.example.com"


def test_all_hosts_are_a_variable() -> None:
    assert of()["DOMAINS"] == "trio.example.com"
    assert of(HOSTS="${DOMAINS}")["HOSTS"] == "trio.example.com"
    app = replace(APP, hosts=("o.example.com", "*.example.org"), env=(("HOSTS", "${DOMAINS}"),))
    layout = design_of(replace(example("trio"), apps=(app,))).layout
    assert dict(environment(layout, app))["HOSTS"] == "o.example.com,*.example.org"


def test_a_long_key_is_still_accepted_after_its_rotation() -> None:
    app, purpose = replace(APP, secret_key_length=64), "app/shop/secret_key"
    layout = design_of(replace(example("trio"), apps=(app,))).layout
    rotated = replace(VAULT, rotations=((purpose, 1),), former=((purpose, VAULT.password(purpose)),))
    before, after = dict(environment(layout, app)), dict(environment(replace(layout, vault=rotated), app))
    # Sites depend on this value: another one logs their visitors out.
    assert before["SECRET_KEY"] == "bfd6a006c521ab6440b12aa0258800de9279c2bbbcb9141b1464e6bf7457aa13"
    assert after["SECRET_KEY_FALLBACKS"] == before["SECRET_KEY"] != after["SECRET_KEY"]
    assert of()["SECRET_KEY"] == VAULT.password(purpose)


def test_every_reference_has_a_value() -> None:
    passwords = dict.fromkeys(("database_user", "database", "cache", "secret_key", "former_keys"), "p")
    known = values(APP, "h", passwords, Client.POOLS)
    assert list(known) == list(REFERENCES)
    assert set(SET) <= known.keys()
    assert dict(expanded(replace(APP, env=(("A", "${SECRET_KEY}"),)), known)) == {"A": "p"}


@pytest.mark.parametrize(("value", "name"), [("${NO}", "NO"), ("${DOMAIN}$${NO}", None), ("${PAYMENT_KEY}", None)])
def test_a_reference_to_nothing_is_found(value: str, name: str | None) -> None:
    assert unknown(value, APP.secrets) == name


@pytest.mark.parametrize(
    ("env", "problem"),
    [
        ({"BIG": "é" * 70_000}, "env.BIG: the value has 140,000 bytes, and Linux passes at most 131,067"),
        ({"KEYS": "${SECRET_KEY}" * 5000}, "env.KEYS: the value has"),
        ({f"PART{number}": "x" * 110_000 for number in range(20)}, "together, and Linux passes at most 2,000,000"),
    ],
    ids=["one", "references", "all"],
)
def test_variables_that_linux_would_not_pass_are_refused(env: dict[str, str], problem: str) -> None:
    layout = designed("guestbook").layout
    with pytest.raises(UserError, match=problem):
        environment(layout, replace(layout.site.apps[0], env=tuple(env.items())))
