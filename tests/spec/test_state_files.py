"""What colonnade keeps beside the spec, as an older and a newer one wrote it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from colonnade.apply.facts import known_facts
from colonnade.errors import UserError
from colonnade.model.layout import Facts
from colonnade.spec.lab_network import HOST_NUMBERS, lab_host_numbers
from colonnade.spec.state_files import load_by_server, save_by_server
from colonnade.version import VERSION

NEWER = {"version": 9, "written_by": "1.4", "servers": {"a": 5}}


def test_a_labs_older_addresses_are_kept(tmp_path: Path) -> None:
    file = tmp_path / HOST_NUMBERS
    file.write_text('{"a": 5}')
    assert lab_host_numbers(tmp_path, ["a", "b"]) == {"a": 5, "b": 0}
    save_by_server(file, load_by_server(file))
    assert json.loads(file.read_text()) == {"version": 2, "written_by": VERSION, "servers": {"a": 5}}


def test_older_facts_and_those_with_new_fields_are_read(tmp_path: Path) -> None:
    (tmp_path / "facts.json").write_text('{"a": {"memory": 1, "cpus": 2, "disk": 3}}')
    assert known_facts(tmp_path, {}) == {"a": Facts(memory=1, cpus=2)}


@pytest.mark.parametrize("text", ["", "[]", "{", '{"a": 1}', '{"a": {"cpus": 1}}'])
def test_damaged_facts_are_measured_again(tmp_path: Path, text: str) -> None:
    (tmp_path / "facts.json").write_text(text)
    assert known_facts(tmp_path, {}) == {}


def test_a_newer_file_is_refused(tmp_path: Path) -> None:
    file = tmp_path / HOST_NUMBERS
    file.write_text(json.dumps(NEWER))
    with pytest.raises(UserError, match=r"addresses.json: written by colonnade 1\.4: upgrade"):
        load_by_server(file)
