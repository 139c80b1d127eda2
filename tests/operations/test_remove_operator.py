"""`[operators]` in the spec, the guards of `apply`, and a removal that is interrupted at each of its steps."""

import asyncio
import tomllib
from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import asyncssh
import pytest
from pyrage import x25519

from colonnade.components.base.operators import KEY_FILES
from colonnade.errors import UserError
from colonnade.model.operator_keys import OperatorKeys
from colonnade.model.plan import Change, Plan
from colonnade.onhost.lib.ssh_keys import HOME_FILES
from colonnade.operations import remove_operator as removing
from colonnade.operations.opening.stale_spec import stale_spec_error, with_this_apply
from colonnade.operations.operator import Operator
from colonnade.operations.operator_access import lockout_error, require_no_former_operator
from colonnade.operations.session import load_session
from colonnade.spec import load
from colonnade.spec.operators import operator_line, without_operator
from colonnade.spec.secrets import operators, rotation
from colonnade.spec.secrets.contents import KeyChoice, Rotation, Secret
from colonnade.spec.secrets.store import change, open_contents, set_secret
from tests.operations.standby.pairs import OVERLAY
from tests.spec.conftest import ALL, APP, HEAD


def new_keys(name):
    ssh_key = asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode().strip()
    return OperatorKeys(name, ssh_key, str(x25519.Identity.generate().to_public()))


ANNA, BEN = new_keys("anna"), new_keys("ben")


def write_spec(spec, *team):
    spec.write_text(f"{HEAD}{ALL}{APP}[operators]\n" + "".join(f"{operator_line(keys)}\n" for keys in team))
    return load(spec)


def test_the_hint_for_a_developer_does_not_make_the_developer_an_operator(steps):
    steps.spec.write_text(f'{HEAD}{ALL}{APP}[apps.web.developers]\nben = "{BEN.ssh_key}"\n')
    with pytest.raises(UserError, match="the name of a developer") as caught:
        removing.find_leaver(load(steps.spec), "ben", ())
    assert caught.value.hint.startswith("delete the line ben in [apps.web.developers]")


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        (OperatorKeys("ben", ANNA.ssh_key, BEN.secrets_key), "has a key of anna"),
        (OperatorKeys("ben", BEN.ssh_key[:-4], BEN.secrets_key), "expected a public SSH key"),
        (OperatorKeys("ben", BEN.ssh_key, "AGE-SECRET-KEY-1HIDDEN"), 'begins with "age1"'),
    ],
)
def test_wrong_keys_are_refused_and_not_printed(steps, keys, problem):
    with pytest.raises(UserError, match=problem) as caught:
        write_spec(steps.spec, ANNA, keys)
    assert "HIDDEN" not in str(caught.value)


@pytest.mark.parametrize(
    "text",
    [
        '[operators]\nanna = { a = "1" } # left\nben = { a = "2" }\n',
        '[operators.anna]\na = "1"\nb = "1"\n\n[operators.ben]\na = "2"\n',
        'operators.anna.a = "1"\noperators.ben.a = "2"\noperators."anna".b = "1"\n',
        'operators = { anna = { a = "1" }, ben = { a = "2" } }\r\n',
    ],
)
def test_an_operator_is_deleted_in_each_form(text):
    assert tomllib.loads(without_operator(text, "anna")) == {"operators": {"ben": {"a": "2"}}}


def access(own, home=(), files=KEY_FILES):
    applied = {keys.fingerprint: keys.name for keys in (ANNA, BEN)}
    return {"own_key": own, "operators": applied, "home_keys": dict.fromkeys(home, ""), "files": list(files)}


@pytest.mark.parametrize(
    ("team", "server", "problem"),
    [
        ([BEN], access(ANNA.fingerprint), "you have logged in with the key of anna"),
        ([], access(ANNA.fingerprint), "you have logged in with the key of anna"),
        ([BEN], access(ANNA.fingerprint, home=[ANNA.fingerprint]), None),
        ([BEN], access(BEN.fingerprint), None),
        ([BEN], access(""), "does not say which key is yours"),
        ([ANNA, BEN], access("", files=[f"%h/{HOME_FILES[0]}"]), None),
        ([ANNA, BEN], access(BEN.fingerprint, files=["/etc/ssh/keys/%u"]), "sshd reads keys from /etc/ssh/keys/%u"),
    ],
)
def test_no_apply_locks_its_operator_out(steps, team, server, problem):
    error = lockout_error(write_spec(steps.spec, *team).site, "a", server)
    assert problem in error.problem if problem else error is None


@pytest.fixture
def site(steps, monkeypatch):
    """Ben removes Anna. `has_key` are the servers that let her in, and `stop_at` is the step that Ctrl-C hits."""
    loaded = write_spec(steps.spec, ANNA, BEN)
    operators.share(loaded, ANNA.secrets_key, "anna")
    set_secret(loaded, "STRIPE_KEY", "x")
    site = SimpleNamespace(
        loaded=loaded, has_key=set("abc"), down=set(), stop_at=0, history=with_this_apply(loaded, ())
    )

    def step():
        site.stop_at -= 1
        if site.stop_at == 0:
            raise InterruptedError

    async def ask(remote, *_):
        if (name := remote.server.name) in site.down:
            raise UserError(name, "no answer")
        files = ["authorized_keys"] if name in site.has_key else []
        site.has_key.discard(name)
        return {"files": files, "logins": 0, "unknown_logins": 0}

    async def rotate(session, secret, app=None, secret_key=None, **_):
        now = datetime.now(UTC)
        if not open_contents(loaded).rotation:
            step()
            assert not site.has_key and ANNA.secrets_key not in operators.operators(loaded)
            begun = Rotation(secret=secret, began=now, secret_key=secret_key)
            change(loaded, lambda old: rotation.begin(old, begun, loaded.site, now))
        while open_contents(loaded).rotation:
            step()
            change(loaded, lambda old: rotation.next_step(old, now, rotation.SESSIONS))

    steps.connect(removing)
    monkeypatch.setattr(removing, "ask", ask)
    monkeypatch.setattr(removing, "rotate", rotate)
    steps.note(removing, "read_history", lambda *_: site.history)
    steps.note(removing, "read_server_access", {"a": access(BEN.fingerprint, home=["SHA256:stray"])})
    for name in ("require_newest", "apply", "_require_new_certificates"):
        steps.note(removing, name, lambda *_: step())
    site.remove = lambda name="anna", key=KeyChoice.REPLACE: asyncio.run(
        removing.remove_operator(load_session(steps.spec, None), name, secret_key=key, yes=True)
    )
    site.root = lambda: open_contents(loaded).root
    return site


@pytest.mark.parametrize("stop_at", range(1, 8))
def test_an_interrupted_removal_is_finished_with_one_rotation(site, stop_at):
    site.stop_at = stop_at
    with pytest.raises(InterruptedError):
        site.remove()
    assert not any(departure.finished for departure in operators.former_operators(site.loaded))
    for _ in range(2):
        left = "\n".join(site.remove())
        assert "STRIPE_KEY" in left and "SHA256:stray" in left
        assert (site.root().site_rotations, open_contents(site.loaded).rotation) == (1, None)
    assert load(site.loaded.path).site.operator_keys == (BEN,)
    assert [departure.finished for departure in operators.former_operators(site.loaded)] == [True]


@pytest.mark.parametrize("failures", [{}, {"c": UserError("c", "no answer")}])
def test_one_answer_covers_the_apply_if_its_plan_was_shown(site, steps, monkeypatch, failures):
    plan, seen = Plan((), (Change("a", "nginx", "reload", "nginx.service"),)), []
    state = SimpleNamespace(plan=lambda: plan, actual={}, failures=failures)
    monkeypatch.setattr(removing, "read_site_state", lambda _: nullcontext(state))
    steps.note(removing, "review_data", lambda *_: (plan, ()))

    async def apply(session, *, yes):
        seen.append(f"apply asks: {not yes}")

    monkeypatch.setattr(removing, "apply", apply)
    operator = Operator(confirm=seen.append, show_plan=lambda preview: seen.append(preview.plan))
    asyncio.run(removing.remove_operator(load_session(steps.spec, None, operator), "anna", secret_key=KeyChoice.KEEP))
    assert seen == [plan, "Remove anna?", f"apply asks: {bool(failures)}"]


def test_the_operator_says_what_happens_to_the_apps_keys_and_a_repeat_remembers_it(site):
    with pytest.raises(UserError, match="--secret-key keep"):
        site.remove(key=None)
    assert site.has_key
    key, site.stop_at = site.root().vault().password("app/web/secret_key"), 2
    with pytest.raises(InterruptedError):
        site.remove(key=KeyChoice.KEEP)
    assert "secrets rotate key web" in "\n".join(site.remove(key=None))
    assert (site.root().site_rotations, site.root().vault().password("app/web/secret_key")) == (1, key)


def test_a_rotation_whose_secrets_the_leaver_knows_does_not_count(site):
    now = datetime.now(UTC)
    begun = change(
        site.loaded, lambda old: rotation.begin(old, Rotation(secret=Secret.ALL, began=now), site.loaded.site, now)
    )
    site.remove()
    assert site.root().site_key not in (begun.root.site_key, begun.also.site_key)


def test_no_secret_is_replaced_while_a_server_may_have_the_key(site):
    site.down = {"b"}
    with pytest.raises(UserError, match=r"(?s)^b: anna may still log in.*colonnade operators remove anna"):
        site.remove()
    assert (site.has_key, site.root().site_rotations) == ({"b"}, 0)
    assert load(site.loaded.path).site.operator_keys == (BEN,)


def test_a_key_that_has_come_back_needs_another_rotation(site):
    site.remove()
    site.has_key.add("c")
    site.remove()
    assert (site.has_key, site.root().site_rotations) == (set(), 2)


def test_a_line_that_was_deleted_by_hand_is_found_in_the_history(site):
    site.history = with_this_apply(write_spec(site.loaded.path, BEN), site.history)
    site.remove()
    assert [departure.keys for departure in operators.former_operators(site.loaded)] == [ANNA]


def test_nobody_removes_their_own_keys_or_an_unknown_name(site):
    for name, problem in (("ben", "would be locked out"), ("ana", 'did you mean "anna"')):
        with pytest.raises(UserError, match=problem):
            site.remove(name)
    assert site.has_key == set("abc") and operators.former_operators(site.loaded) == ()


def test_the_keys_stay_out_of_the_spec(site):
    with pytest.raises(UserError, match="operators remove anna"):
        operators.unshare(site.loaded, ANNA.secrets_key)
    colleague = [replace(applied, checkout="another") for applied in site.history]
    assert stale_spec_error(write_spec(site.loaded.path, BEN), colleague)
    site.remove()
    assert not stale_spec_error(load(site.loaded.path), colleague)
    with pytest.raises(UserError, match="ann has a key that was removed"):
        require_no_former_operator(write_spec(site.loaded.path, OperatorKeys("ann", ANNA.ssh_key, BEN.secrets_key)))
    require_no_former_operator(write_spec(site.loaded.path, new_keys("anna")))


@pytest.fixture
def pair(site, steps, monkeypatch):
    """The site has a standby with the server s1. `rotated` has the environment of each rotation."""
    backups = (
        '[backups]\nbucket = "backups"\nendpoint = "s3.example.com"\naccess_key = "S3_ID"\nsecret_key = "S3_KEY"\n'
    )
    steps.spec.write_text(steps.spec.read_text() + backups)
    steps.spec.with_name("colonnade.standby.toml").write_text(OVERLAY)
    for name in ("S3_ID", "S3_KEY", "BACKUP_PASSPHRASE"):
        set_secret(load(steps.spec), name, "x" * 40)
    site.has_key.add("s1")
    site.rotated, rotate = [], removing.rotate

    async def note_rotation(session, *arguments, **options):
        site.rotated.append(session.loaded.environment)
        await rotate(session, *arguments, **options)

    monkeypatch.setattr(removing, "rotate", note_rotation)
    steps.note(removing, "serving_partner", lambda fleet: "s1" in fleet.remotes)
    return site


@pytest.mark.parametrize("environment", [None, "standby"])
def test_a_key_is_revoked_on_both_sites_before_the_serving_site_rotates(pair, steps, environment):
    left = asyncio.run(
        removing.remove_operator(load_session(steps.spec, environment), "anna", secret_key=KeyChoice.KEEP, yes=True)
    )
    assert (pair.has_key, pair.rotated, steps.events.count("apply")) == (set(), [None], 2)
    assert not any("Run this command" in step for step in left)


def test_no_secret_is_replaced_while_the_standby_may_have_the_key(pair):
    pair.down = {"s1"}
    with pytest.raises(UserError, match="s1: anna may still log in"):
        pair.remove()
    assert (pair.has_key, pair.rotated) == ({"s1"}, [])
