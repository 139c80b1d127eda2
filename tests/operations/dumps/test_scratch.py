"""The folder that takes a whole database on the operator's computer."""

from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.operations.dumps.scratch import scratch_folder


def test_a_full_disk_is_named_and_the_folder_is_deleted(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with pytest.raises(UserError, match=f"{tmp_path}.*no room"), scratch_folder() as folder:
        assert folder.parent == tmp_path
        Path("/dev/full").write_bytes(b"dump")
    assert not folder.exists()
