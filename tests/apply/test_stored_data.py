"""Edits of the spec that cut data off. PostgreSQL is down here; tests/lab/renaming has a running one."""

import asyncio
import subprocess
from dataclasses import replace

import pytest

from colonnade.apply.plan import make_plan
from colonnade.apply.stored_data import read as reading
from colonnade.apply.stored_data.inventory import Database, Volume
from colonnade.apply.stored_data.lowered_limits import lowered_limits
from colonnade.apply.stored_data.notes import data_notes
from colonnade.apply.stored_data.refusals import Intent, refusals
from colonnade.cli.output.plan import summary
from colonnade.errors import UserError
from colonnade.model.plan import Plan
from colonnade.model.resources import File
from colonnade.model.spec_history import AppliedSpec, values_of
from colonnade.operations.delete_data import Deletion
from colonnade.operations.unused_data import unused_data_findings
from colonnade.remote.connection import Remote, Result
from colonnade.spec import load
from tests.apply.fleet import fleet_of
from tests.apply.world import carry_out, machines, read
from tests.sites import VAULT, design_of, file_of
from tests.spec.conftest import ALL, APP, HEAD

SIDE = '[apps.side]\npath = "."\ncommand = "serve"\nhost = "side.example.com"\n'
UPLOADS = 'uploads = "media"\n'
KEYS = 'access_key = "ID", secret_key = "KEY"'
IN_BUCKET = f'uploads = {{ path = "media", bucket = "https://first.example.com", {KEYS} }}\n'
BACKUPS = f'backups = {{ bucket = "first", endpoint = "s3.example.com", {KEYS} }}\n'
ONE = HEAD + ALL + APP
TWO = ONE + SIDE
SHOP = TWO.replace("apps.side", "apps.shop")
SECRETS = replace(VAULT, values=(("ID", "id"), ("KEY", "key")))
DESIGNS = {}
"""By the text of the spec: a design takes most of the time of a test."""


class Servers:
    """Servers in memory. The real grep reads the files that they were given."""

    def __init__(self, folder, monkeypatch):
        self.folder, self.world = folder, {}
        monkeypatch.setattr(Remote, "run", lambda remote, words, stdin=b"": asyncio.to_thread(self._run, remote, words))
        monkeypatch.setattr(reading, "ask", self._content)

    def site(self, text):
        (self.folder / "colonnade.toml").write_text(text)
        return load(self.folder / "colonnade.toml").site

    def apply(self, text):
        if text not in DESIGNS:
            DESIGNS[text] = design_of(self.site(text), SECRETS)
        self.design = DESIGNS[text]
        self.world = self.world or machines(self.design)
        for name, machine in self.world.items():
            machine.design = self.design.servers[name]
        carry_out(make_plan(self.design, read(self.world)), self.world)

    def inventory(self, text, **databases):
        inventory = asyncio.run(reading.read_inventory(self.site(text), fleet_of(self.design), read(self.world)))
        return replace(inventory, databases={**inventory.databases, **databases})

    def notes(self, text, **databases):
        notes = tuple(data_notes(self.site(text), self.inventory(text, **databases)))
        return summary(Plan((), (), data_notes=notes)).rpartition("Plan: ")[0]

    def refusals(self, text, **intent):
        return "\n".join(map(str, refusals(self.site(text), self.inventory(text), Intent(**intent))))

    def _run(self, remote, words):
        if "psql" in words:
            return Result(2, b"", b"connection refused")
        files = {file.path: file.content for _, file in self.design.servers[remote.server.name].all(File)}
        for number, path in enumerate((reading.PATRONI_CONFIG, reading.BACKUP_CONFIG)):
            copy = self.folder / f"{remote.server.name}-{number}"
            copy.write_text(files[path]) if path in files else copy.unlink(missing_ok=True)
            words = words.replace(path, str(copy))
        done = subprocess.run(["sh", "-c", words], capture_output=True)
        assert b"pass" not in done.stdout and b"key" not in done.stdout
        return Result(done.returncode, done.stdout, done.stderr)

    async def _content(self, remote, verb, paths):
        return {path: file_of(self.design, remote.server.name, path) for path in paths}


@pytest.fixture
def servers(tmp_path, monkeypatch):
    return Servers(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    "edited",
    [
        TWO + UPLOADS + "workers = 3\n",
        SHOP + UPLOADS + 'stored_as = "side"\n',
        TWO + UPLOADS + SIDE.replace("side", "third"),
        TWO.replace("side.example", "other.example") + UPLOADS.replace("media", "files"),
        TWO + UPLOADS + "[backups]\ndays = 30\n",
    ],
)
def test_an_ordinary_edit_gets_no_note_and_no_refusal(servers, edited):
    servers.apply(TWO + UPLOADS)
    assert (servers.notes(edited), servers.refusals(edited)) == ("", "")


def test_a_removed_app_has_its_data_and_the_command_named(servers):
    servers.apply(TWO + IN_BUCKET)
    assert not servers.refusals(ONE)
    assert servers.notes(ONE, side=Database(7_600_000)).splitlines() == [
        "! apps.side: the app is removed, and its data stays:",
        "    the database side (7.2 MB)",
        "    the uploaded files, in the database side_uploads",
        "    the content of the uploaded files, in https://first.example.com/uploads-* "
        "(only you can delete this folder)",
        "    the cache, in /var/lib/valkey/apps/side on a, b, c",
        "    the releases, in /srv/colonnade/side on a, b, c",
        "  To delete the data after this apply: colonnade delete-data side",
    ]


def test_doctor_takes_over_from_plan_once_the_removal_is_applied(servers):
    servers.apply(TWO)
    assert not list(unused_data_findings(servers.site(ONE), servers.inventory(ONE)))
    servers.apply(ONE)
    assert not servers.notes(ONE)
    (finding,) = unused_data_findings(servers.site(ONE), servers.inventory(ONE, side=Database()))
    assert "the database side; the cache" in finding.problem and finding.hint.endswith("colonnade delete-data side")
    assert 'stored_as = "side" gives it' in servers.notes(SHOP)
    assert "gets the data that the site has" in servers.notes(TWO, side=Database())


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (TWO, SHOP),
        (TWO, SHOP.replace("side.example", "store.example")),
        (TWO, SHOP + 'stored_as = "sdie"\n'),
        (SHOP + 'stored_as = "side"\n', SHOP),
    ],
)
def test_an_app_that_comes_while_another_goes_is_refused_until_it_is_called_new(servers, before, after):
    servers.apply(before)
    assert 'stored_as = "side" in [apps.shop]' in servers.refusals(after)
    assert servers.refusals(after, new_apps={"web"})
    assert not servers.refusals(after, new_apps={servers.site(after).apps[1].name})


def test_an_app_that_was_renamed_without_stored_as_can_go_back_to_its_data(servers):
    servers.apply(TWO)
    servers.apply(SHOP)
    back = SHOP + 'stored_as = "side"\n'
    assert "would leave its present data behind" in servers.refusals(back)
    assert "! apps.shop: stored_as gives the app other data" in servers.notes(back)
    servers.apply(back)
    deletion = Deletion(servers.site(back), "shop", only_uploads=False)
    assert all(item.name.endswith("shop") for item in deletion.require_data(servers.inventory(back, shop=Database())))


def test_the_new_name_of_a_renamed_app_deletes_nothing(servers):
    servers.apply(renamed := SHOP + 'stored_as = "side"\n')
    with pytest.raises(UserError, match=r"\[apps.shop\] uses this data"):
        Deletion(servers.site(renamed), "shop", only_uploads=False).require_data(servers.inventory(renamed))


def test_data_stays_named_and_protected_wherever_its_removal_is_interrupted(servers):
    servers.apply(TWO)
    plan = make_plan(design_of(servers.site(ONE), SECRETS), read(servers.world))
    whole = servers.world
    for steps in range(0, len(plan.changes), 9):
        servers.world = {name: machine.copy() for name, machine in whole.items()}
        carry_out(plan, servers.world, steps)
        inventory = servers.inventory(ONE)
        has_units = any(
            "side@" in unit or "@side" in unit for m in servers.world.values() for unit in m.manifest["units"]
        )
        if has_units:
            assert "colonnade delete-data side" in servers.notes(ONE)
            with pytest.raises(UserError, match="the servers still run this app"):
                Deletion(servers.site(ONE), "side", only_uploads=False).require_data(inventory)
        else:
            assert list(unused_data_findings(servers.site(ONE), inventory))


def test_the_database_of_an_app_is_not_taken_for_uploads_because_of_its_name(servers):
    both = TWO + SIDE.replace("apps.side", "apps.side_uploads").replace("side.example", "more.example")
    servers.apply(both)
    unused = servers.inventory(ONE).unused(servers.site(ONE))
    assert [[item.name for item in data if item.kind == "database"] for data in unused.values()] == [
        ["side"],
        ["side_uploads"],
    ]


def test_removed_uploads_stay_and_only_they_can_be_deleted(servers):
    servers.apply(TWO + UPLOADS)
    assert servers.notes(TWO).endswith("colonnade delete-data side --uploads\n")
    servers.apply(ONE)
    inventory = servers.inventory(ONE, side=Database(), side_uploads=Database(volume=Volume(None, "", 1)))
    data = Deletion(servers.site(ONE), "side", only_uploads=True).require_data(inventory)
    assert [item.name for item in data] == ["side_uploads"]


@pytest.mark.parametrize(("before", "after"), [(UPLOADS, IN_BUCKET), (IN_BUCKET, UPLOADS)])
def test_uploads_do_not_move_between_the_database_and_a_bucket(servers, before, after):
    servers.apply(TWO + before)
    assert "apply does not move them" in servers.refusals(TWO + after, copied_uploads={"side"})


def test_another_bucket_for_uploads_needs_the_word_that_they_are_copied(servers):
    servers.apply(TWO + IN_BUCKET)
    moved = TWO + IN_BUCKET.replace("first", "second")
    assert "--uploads-copied side" in servers.refusals(moved)
    assert not servers.refusals(moved, copied_uploads={"side"})
    assert "https://first.example.com/" in servers.notes(moved)


def test_fewer_days_for_deleted_files_are_named(servers):
    servers.apply(TWO + UPLOADS)
    assert "it was 9 days" in servers.notes(TWO + UPLOADS, side_uploads=Database(volume=Volume(None, "", 9)))


@pytest.mark.parametrize("name", ["shop", "no"])
def test_a_site_keeps_its_name(servers, name):
    """YAML quotes the name `no`."""
    named = ONE.replace('"shop"', f'"{name}"')
    servers.apply(named)
    assert not servers.refusals(named)
    assert f'try: name = "{name}"' in servers.refusals(ONE.replace('"shop"', '"store"'))


@pytest.mark.parametrize(
    ("before", "after", "printed"),
    [
        ("", BACKUPS, "the backups, in /var/lib/pgbackrest on a, b"),
        ("", "backups.days = 0\n", "the backups, in /var/lib/pgbackrest on a, b"),
        ("", "backups.days = 3\n", "more than 3 days ago expire; it was 14 days"),
        (BACKUPS, "", "the backups, in s3.example.com/first/shop"),
        (BACKUPS, BACKUPS.replace("first", "second"), "backups go to s3.example.com/second"),
        (BACKUPS, BACKUPS.replace("s3.example.com", "s3.example.net"), "the backups, in s3.example.com/first/shop"),
    ],
)
def test_backups_that_stay_or_expire_are_named(servers, before, after, printed):
    servers.apply(before + ONE)
    assert not servers.notes(before + ONE)
    assert printed in servers.notes(after + ONE)


def test_another_order_of_the_database_servers_leaves_a_copy_of_the_backups(servers):
    servers.apply(ONE)
    reordered = ONE.replace('b = "10.0.0.12", c = "10.0.0.13"', 'c = "10.0.0.13", b = "10.0.0.12"')
    assert "the backups, in /var/lib/pgbackrest on b\n" in servers.notes(reordered)


@pytest.mark.parametrize(
    ("before", "after", "lowered"),
    [
        ({}, {"monitor": {"keep": "2w"}}, ["monitor.keep"]),
        ({}, {"monitor": {"keep": "3w", "disk": "1TB"}}, []),
        ({"monitor": {"keep": "1y", "disk": "9GB"}}, {}, ["monitor.disk", "monitor.keep"]),
        ({}, {"base": {"journal": "100M"}, "web": {"access_log": "1G"}}, ["base.journal"]),
        ({"cache": {"max_memory": "0mb"}}, {"cache": {"max_memory": "1gb"}}, ["cache.max_memory"]),
        ({"cache": {"max_memory": "1gb"}}, {}, []),
        (
            {"apps": {"web": {"cache": {"max_memory": "1gb"}}}},
            {"apps": {"web": {"cache": {"max_memory": "64mb"}}}},
            ["apps.web.cache.max_memory"],
        ),
    ],
)
def test_a_lowered_limit_is_named(before, after, lowered):
    history = (AppliedSpec(1, "", "", "", "", 0, False, values_of(before)),)
    assert [note.key for note in lowered_limits(history, values_of(after))] == lowered
    assert not list(lowered_limits((), values_of(after)))
