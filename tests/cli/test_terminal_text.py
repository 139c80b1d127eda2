"""What an app prints cannot steer the operator's terminal through an error or a line of progress."""

import sys

from colonnade.cli import main, schema
from colonnade.cli.common.session import log
from colonnade.errors import UserError

OUTPUT = "\x1b[31mfailed\x1b[0m\r\n\x1b]0;title\x07\x1b[2J\x9b"
SHOWN = r"\x1b]0;title\x07\x1b[2J\x9b"


def test_an_error_shows_escape_codes_as_text(monkeypatch, capsys):
    def fail() -> None:
        raise UserError("a", "the worker has ended", detail=OUTPUT)

    monkeypatch.setattr(schema, "schema", fail)
    monkeypatch.setattr(sys, "argv", ["colonnade", "schema"])
    assert main.run({"schema": "schema:schema"}) == 1
    assert capsys.readouterr().err == f"error: a: the worker has ended\n  failed\n  {SHOWN}\n"


def test_a_line_of_progress_shows_them_as_text(capsys):
    log(OUTPUT)
    assert capsys.readouterr().err == f"failed\n{SHOWN}\n"
