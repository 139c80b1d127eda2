from __future__ import annotations

import sys
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.spec import load
from tests.spec.conftest import ALL, APP, HEAD

# From Python 3.14 on, `Path.is_file` hides the error.
TOO_LONG = "File name too long" if sys.version_info < (3, 14) else "there is no file"


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ('[alerts.smtp]\nhost = "2001:db8::25:587"\nsender = "a@example.com"', "expected a host and a port"),
        ('[alerts]\nwebhook = " https://example.com"', "expected a URL"),
        ('[monitor]\nrunbooks = "https://example.com/{{a"', "begins a template"),
        (f'[apps.b]\npath = "."\nhost = "b.example.com"\ndockerfile = "{"a" * 300}"', TOO_LONG),
    ],
    ids=["smtp", "webhook", "runbooks", "path"],
)
def test_what_would_fail_later_is_refused(tmp_path: Path, text: str, error: str) -> None:
    (tmp_path / "colonnade.toml").write_text(f"{HEAD}{ALL}{APP}{text}\n")
    with pytest.raises(UserError, match=error):
        load(tmp_path / "colonnade.toml")
