"""Each app's own Valkey: its memory, and who may enter."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.apply.plan import make_plan
from colonnade.components.valkey.memory import shares, text
from colonnade.model.app import App, Cache
from colonnade.model.design import Design
from colonnade.model.resources import File
from colonnade.model.vault import Vault
from colonnade.spec import load
from tests.apply.world import carry_out, machines, read
from tests.sites import VAULT, design_of, designed, example, file_of

MB = 1 << 20


def apps(**limits: str | None) -> list[App]:
    return [App(name, Path(), cache=Cache(max_memory=limit)) for name, limit in limits.items()]


@pytest.mark.parametrize(
    ("total", "limits", "expected"),
    [
        (512, {"web": None}, {"web": 512}),
        (512, {"web": None, "api": None}, {"web": 256, "api": 256}),
        (100, {"web": None, "api": None, "blog": None}, {"web": 33, "api": 33, "blog": 33}),
        (512, {"web": "384mb", "api": None, "blog": None}, {"web": 384, "api": 64, "blog": 64}),
        # Valkey takes 0 for no limit.
        (512, {"web": "1gb", "api": None}, {"web": 1024, "api": 8}),
    ],
)
def test_equal_shares_add_up(total: int, limits: dict[str, str | None], expected: dict[str, int]) -> None:
    assert shares(total * MB, apps(**limits)) == {name: size * MB for name, size in expected.items()}


def test_sizes_as_valkey_reads_them() -> None:
    assert (text(256 * MB), text(1500 << 10)) == ("256mb", "1500kb")


def test_another_app_moves_no_port() -> None:
    alone, later = App("notes", Path()), App("notes", Path(), position=3)
    assert alone.cache_port == later.cache_port


def test_no_password_opens_two_caches() -> None:
    design = designed("pair")
    files = [file_of(design, "a", f"/etc/colonnade/valkey/apps/{app}/users.acl") for app in ("web", "notes")]
    web, notes = (set(re.findall(r"#\w{64}", file)) for file in files)
    assert len(web) == len(notes) == 6
    assert not web & notes


def test_while_a_secret_is_rotated_both_passwords_are_accepted() -> None:
    other = Vault(bytes(32), VAULT.ca_key, VAULT.ca_cert)
    design = design_of(example("trio"), replace(VAULT, also=other))
    acl = file_of(design, "a", "/etc/colonnade/valkey/apps/web/users.acl").splitlines()[1:]
    assert [line.count(" #") for line in acl] == [2] * 6
    assert file_of(design, "a", "/etc/colonnade/valkey/sentinel.conf").count(" #") == 2


def test_an_app_that_comes_or_goes_stops_no_other_apps_cache() -> None:
    """Its share of the memory changes, which a reload does."""
    both = example("pair")
    alone = replace(both, apps=both.apps[:1])
    for before, after, action in ((alone, both, "start"), (both, alone, "stop")):
        world = machines(design_of(before))
        carry_out(make_plan(design_of(before), read(world)), world)
        plan = make_plan(design_of(after), read(world))
        changes = [change for change in plan.changes if change.target.startswith("valkey-")]
        assert {(change.action, change.target) for change in changes} == {
            ("restart", "valkey-sentinel.service"),
            ("reload", "valkey-server@web.service"),
            (action, "valkey-server@notes.service"),
        }
        assert [change.target for change in changes if change.stops and change.component == "valkey"] == []


def site_of(folder: Path, count: int, cache: str = "") -> Design:
    addresses = {f"s{number}": f"10.0.0.{number}" for number in range(1, count + 1)}
    servers = ", ".join(f'{name} = "{address}"' for name, address in addresses.items())
    placed = f"servers.all = {{ {servers} }}\nservers.cache = {list(addresses)}"
    app = f'[apps.web]\npath = "."\ncommand = "serve"\n{cache}'
    (folder / "colonnade.toml").write_text(f'name = "shop"\ndomain = "shop.example.com"\n{placed}\n{app}')
    return design_of(load(folder / "colonnade.toml").site)


@pytest.mark.parametrize(
    ("count", "cache", "flush", "is_held"),
    [
        (1, "", "always", False),
        (1, 'cache.policy = "allkeys-lru"', "everysec", False),
        (3, "", "everysec", True),
        (3, 'cache.policy = "allkeys-lru"', "everysec", False),
    ],
)
def test_a_write_waits_for_the_disk_or_for_replicas_unless_keys_may_be_dropped(tmp_path, count, cache, flush, is_held):
    files = {file.path: file.content for _, file in site_of(tmp_path, count, cache).servers["s1"].all(File)}
    assert f"\nappendfsync {flush}\n" in files["/etc/colonnade/valkey/apps/web/live.conf"]
    assert ('["cache-web"]' in files.get("/etc/colonnade/endpoints/write-barrier.lua", "")) is is_held


@pytest.mark.parametrize(
    ("good", "lags", "passes"), [(2, (0, 1), True), (1, (0,), False), (2, (0, 3), False), (None, (), True)]
)
def test_a_primary_of_five_needs_two_replicas_that_have_just_reported(tmp_path, good, lags, passes):
    files = {file.path: file.content for _, file in site_of(tmp_path, 5).servers["s1"].all(File)}
    assert "local REPLICAS, WAIT_MILLISECONDS = 2," in files["/etc/colonnade/endpoints/write-barrier.lua"]
    lines = ["role:master", f"connected_slaves:{len(lags)}", *([f"min_slaves_good_slaves:{good}"] if good else [])]
    lines += [f"slave0:ip=10.0.0.2,port=1,state=online,offset=7,lag={lag},type=replica" for lag in lags]
    info = "\r\n".join([*lines, "replicas_waiting_psync:0", ""])
    rules = re.findall(r"tcp-check expect .* rstring '?([^'\n]*)", files["/etc/colonnade/endpoints/haproxy.cfg"])
    assert all(re.search(rule, info) for rule in rules) is passes
