"""What `top` prints of a visitor's text."""

import json
from unittest.mock import AsyncMock, Mock

from colonnade.cli import top


def test_json_has_no_raw_control_character(monkeypatch, capsys):
    document = {"paths": [{"path": "/\x9b2J"}]}
    monkeypatch.setattr(top, "open_session", Mock())
    monkeypatch.setattr(top, "look_back", AsyncMock())
    monkeypatch.setattr(top, "as_document", lambda _: document)
    monkeypatch.setattr(top, "own_developer", lambda *_: None)
    top.top(output="json")
    printed = capsys.readouterr().out
    assert printed.isascii() and json.loads(printed) == document
