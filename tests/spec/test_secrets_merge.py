"""Two copies of a secrets file become one, and no change is lost on the way."""

import subprocess
from contextlib import suppress
from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from colonnade.cli.main import build
from colonnade.errors import UserError
from colonnade.model.revision import objection, revision_text
from colonnade.model.verbs import VERBS
from colonnade.spec.secrets import rotation
from colonnade.spec.secrets.contents import Rotation, Secret
from colonnade.spec.secrets.history import GENERATED, caught_up, newer, recorded
from colonnade.spec.secrets.merge import Choices, ConflictError, merge
from colonnade.spec.secrets.merge_file import merge_file
from colonnade.spec.secrets.operators import share, unshare
from colonnade.spec.secrets.store import change, open_contents, set_secret, unset_secret
from tests.spec.test_rotation import BEFORE
from tests.spec.test_secrets_history import COLLEAGUE, applied, copy_of, refusal, remove_history

NOW = datetime(2026, 11, 22, 12, tzinfo=UTC)


@pytest.fixture
def ada(loads):
    loaded = loads()
    for name in ("MAIL", "PAY", "OLD"):
        set_secret(loaded, name, "first")
    share(loaded, COLLEAGUE, "anna")
    return loaded


def rotate_all(loaded):
    change(loaded, lambda old: rotation.begin(old, Rotation(secret=Secret.ALL, began=NOW), loaded.site, NOW))
    while open_contents(loaded).rotation:
        change(loaded, lambda old: rotation.next_step(old, NOW, timedelta()))


def test_a_merge_has_the_changes_of_both_and_descends_from_both(ada):
    bob = copy_of(ada, "bob")
    set_secret(ada, "MAIL", "of ada")
    set_secret(ada, "NEW", "of ada")
    unset_secret(ada, "OLD")
    set_secret(bob, "PAY", "of bob")
    servers = {"a": applied(ada)["a"], "b": applied(bob)["a"]}
    assert merge_file(bob, ada.secrets_path) == ["MAIL: changed", "NEW: added", "OLD: removed"]
    assert open_contents(bob).values == {"MAIL": "of ada", "NEW": "of ada", "PAY": "of bob"}
    assert refusal(bob, servers) is None
    sealed = bob.secrets_path.read_bytes()
    assert (merge_file(bob, ada.secrets_path), bob.secrets_path.read_bytes()) == ([], sealed)
    assert merge_file(ada, bob.secrets_path) == ["PAY: changed"]
    assert applied(ada) == applied(bob)


def test_a_rotation_and_a_removal_survive_and_exposed_values_are_named(ada):
    bob = copy_of(ada, "bob")
    unshare(ada, COLLEAGUE)
    rotate_all(ada)
    set_secret(bob, "PAY", "of bob")
    assert merge_file(bob, ada.secrets_path) == [
        "FORMER_SECRET_KEY_OF_WEB_1: added",
        "generated-secrets: changed",
        "operator anna: removed",
        "warning: PAY was set in a copy that anna can open: replace the value",
    ]
    merged = open_contents(bob)
    assert (merged.root, merged.operators) == (open_contents(ada).root, open_contents(ada).operators)
    assert refusal(bob, applied(ada)) is None


@pytest.mark.parametrize(("choices", "value"), [(Choices(keep=["MAIL"]), "s3cret"), (Choices(take=["MAIL"]), None)])
def test_a_value_that_both_have_changed_needs_a_choice(ada, choices, value):
    bob = copy_of(ada, "bob")
    unset_secret(ada, "MAIL")
    set_secret(bob, "MAIL", "s3cret")
    sealed = bob.secrets_path.read_bytes()
    with pytest.raises(UserError, match=r"MAIL: in this file set by .* UTC; in the other removed by ") as caught:
        merge_file(bob, ada.secrets_path)
    assert "s3cret" not in str(caught.value)
    assert bob.secrets_path.read_bytes() == sealed
    merge_file(bob, ada.secrets_path, choices)
    assert open_contents(bob).values.get("MAIL") == value


def test_servers_refuse_the_wrong_choice_between_two_rotations(ada):
    bob = copy_of(ada, "bob")
    rotate_all(ada)
    rotate_all(bob)
    set_secret(bob, "PAY", "of bob")
    merge_file(bob, ada.secrets_path, Choices(keep=[GENERATED]))
    assert refusal(bob, applied(ada))
    merge_file(bob, ada.secrets_path, Choices(take=[GENERATED]))
    assert refusal(bob, applied(ada)) is None
    assert (open_contents(bob).root, open_contents(bob).values["PAY"]) == (open_contents(ada).root, "of bob")


def test_copies_without_a_history_are_not_merged_by_a_guess(ada):
    bob = copy_of(ada, "bob")
    set_secret(ada, "MAIL", "of ada")
    set_secret(bob, "NEW", "of bob")
    remove_history(ada, 6)
    remove_history(bob, 7)
    with pytest.raises(UserError, match="both copies have changed MAIL, NEW;"):
        merge_file(bob, ada.secrets_path)


def git(loaded, *words):
    command = ["git", "-c", "user.name=x", "-c", "user.email=x@example.com", *words]
    return subprocess.run(command, cwd=loaded.path.parent, capture_output=True, check=False).returncode


def run_merge(loaded, *words):
    build({"secrets": VERBS["secrets"]})(["secrets", "merge", *words, "-f", str(loaded.path)], standalone_mode=False)


@pytest.mark.parametrize("case", ["merge", "rebase", "conflict markers", "set meanwhile"])
def test_a_conflict_in_git_is_resolved(ada, case, capsys):
    def commit(name):
        set_secret(ada, name, "second")
        assert git(ada, "add", ada.secrets_path.name) == git(ada, "commit", "-m", name) == 0

    git(ada, "init", "--initial-branch=main")
    commit("OLD")
    git(ada, "branch", "bob")
    commit("MAIL")
    servers = applied(ada)
    with pytest.raises(UserError, match="git has no conflict"):
        run_merge(ada)
    git(ada, "checkout", "bob")
    commit("PAY")
    own = ada.secrets_path.read_bytes()
    assert git(ada, "rebase" if case == "rebase" else "merge", "main") == 1
    expected = {"OLD": "second", "MAIL": "second", "PAY": "second"}
    if case == "conflict markers":
        ada.secrets_path.write_bytes(b"<<<<<<< HEAD\n" + own)
    if case == "set meanwhile":
        ada.secrets_path.write_bytes(own)
        set_secret(ada, "PAY", "third")
        expected["PAY"] = "third"
    run_merge(ada)
    assert open_contents(ada).values == expected
    assert refusal(ada, servers) is None
    assert "git add it" in capsys.readouterr().err


class Model:
    """A copy, and the numbers of the edits and merges that it has had."""

    def __init__(self):
        self.contents, self.edits = BEFORE.model_copy(update={"values": {}, "revision": 3}), frozenset()

    def edit(self, name, number, *, removes):
        before = caught_up(self.contents)
        values = {key: value for key, value in before.values.items() if key != name}
        after = newer(before.model_copy(update={"values": values if removes else {**values, name: str(number)}}))
        self.contents = recorded(before, after, "ada", NOW)
        self.edits |= {number}


@settings(max_examples=150, deadline=None)
@given(
    st.lists(
        st.tuples(st.integers(0, 1), st.sampled_from(["set", "unset", "merge", "apply"]), st.sampled_from("AB")),
        min_size=8,
        max_size=25,
    ),
)
def test_two_operators_in_any_order(moves):
    copies, servers, live_edits = [Model(), Model()], {}, frozenset()
    # By edit: its name, its value, and the edits that its author knew.
    edits = {}
    for number, (who, move, name) in enumerate(moves):
        own, other = copies[who], copies[1 - who]
        if move == "set" or (move == "unset" and name in own.contents.values):
            edits[number] = name, None if move == "unset" else str(number), own.edits
            own.edit(name, number, removes=move == "unset")
        elif move == "merge":
            with suppress(ConflictError):
                merged = merge(own.contents, other.contents, Choices(), "ada", NOW)
                is_new = merged is not own.contents and merged is not other.contents
                own.contents, own.edits = merged, own.edits | other.edits | ({number} if is_new else set())
            if not other.edits <= own.edits:
                assert any(len(latest(edits, own.edits | other.edits, key)) > 1 for key in "AB"), "a needless conflict"
        elif move == "apply":
            vault = own.contents.vault(NOW)
            assert (objection(vault, servers) is None) == (live_edits <= own.edits)
            if live_edits <= own.edits:
                servers, live_edits = {"a": revision_text(vault)}, own.edits
        for key in "AB":
            assert {own.contents.values.get(key)} == latest(edits, own.edits, key)


def latest(edits, numbers, name):
    """The values of the edits of a name that no other edit has knowingly replaced."""
    of_name = {number: edit for number, edit in edits.items() if number in numbers and edit[0] == name}
    replaced = {number for _, _, known in of_name.values() for number in known}
    return {value for number, (_, value, _) in of_name.items() if number not in replaced} or {None}
