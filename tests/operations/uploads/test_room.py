"""Files of visitors must fit on the disks of the databases."""

from __future__ import annotations

import subprocess
from dataclasses import replace

import pytest

from colonnade.apply.plan import make_plan
from colonnade.errors import UserError
from colonnade.model.app import Uploads
from colonnade.model.site import Site
from colonnade.operations.uploads.room import DISK, GB, Room, require_room, servers_to_ask
from tests.apply.world import carry_out, machines, read
from tests.sites import design_of, example


def with_uploads(size: int) -> Site:
    site = example("trio")
    return replace(site, apps=(replace(site.apps[0], uploads=Uploads("media", size=size)),))


def rooms(*free: int) -> dict[str, Room]:
    """GB on servers without backups."""
    return {name: Room(size * GB, has_backups=False) for name, size in zip("abc", free, strict=False)}


def test_what_does_not_fit_on_every_database_server_is_refused() -> None:
    require_room(with_uploads(20), rooms(21, 30, 25))
    with pytest.raises(UserError, match=r"b: uploaded files may take 20 GB, and its disk has room for 19 GB"):
        require_room(with_uploads(20), rooms(21, 19, 25))


def test_backups_on_the_same_disk_need_room_too() -> None:
    """For the last one and the next."""
    beside = {"d": Room(59 * GB, has_backups=True)}
    require_room(with_uploads(19), {**rooms(20), **beside})
    with pytest.raises(UserError, match="d: uploaded files and their backups may take 60 GB") as caught:
        require_room(with_uploads(20), {**rooms(20), **beside})
    assert "a bucket in [backups]" in caught.value.hint


def test_what_a_disk_has_is_read_with_or_without_backups() -> None:
    words = subprocess.run(["sh", "-c", DISK], capture_output=True, text=True, check=True).stdout.split()
    assert 1 <= len(words) <= 2
    assert all(word.isdigit() for word in words)


def test_servers_are_asked_once_for_a_size() -> None:
    """Later the disk may be full of other things, and an apply may be what helps."""
    design, larger = design_of(with_uploads(20)), design_of(with_uploads(30))
    site = machines(design)
    actual = read(site)
    assert list(servers_to_ask(design.layout.site, actual, make_plan(design, actual))) == ["a", "b", "c"]
    carry_out(make_plan(design, actual), site)
    actual = read(site)
    assert not servers_to_ask(design.layout.site, actual, make_plan(design, actual))
    assert list(servers_to_ask(larger.layout.site, actual, make_plan(larger, actual))) == ["a", "b", "c"]
