"""Text gives the same result however it was saved or typed, or an error that names the cause."""

from __future__ import annotations

import io
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.spec import load
from colonnade.spec.user_text import LARGEST, read_stdin, read_text

SPEC = """\
name = "shop"
domain = "shop.example.com"
[servers]
all = { a = "192.0.2.1", b = "192.0.2.2", c = "192.0.2.3" }
[apps.web]
path = "."
wsgi = "shop:app"
env = { CITY = "Zürich" }
"""
Save = Callable[[str], bytes]
SAVED: dict[str, Save] = {
    "BOM": lambda text: text.encode("utf-8-sig"),
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "PowerShell": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "UTF-16 without a mark": lambda text: text.encode("utf-16-be"),
    "UTF-32": lambda text: text.encode("utf-32"),
}


@pytest.mark.parametrize("save", SAVED.values(), ids=SAVED)
def test_saved_text_is_the_same_text(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, save: Save) -> None:
    path = tmp_path / "colonnade.toml"
    path.write_bytes(SPEC.encode())
    clean = load(path)
    path.write_bytes(save(SPEC))
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(save(SPEC))))
    assert read_text(path) == read_stdin() == SPEC
    assert load(path) == clean


def test_a_code_page_is_named_with_its_position(tmp_path: Path) -> None:
    (tmp_path / "page.html").write_bytes("<p>\nCafé".encode("cp1252"))
    (tmp_path / "colonnade.toml").write_bytes(f'{SPEC}maintenance = "page.html"'.encode())
    with pytest.raises(UserError, match=r"page.html:2:4: not UTF-8 text .*Windows-1252"):
        load(tmp_path / "colonnade.toml")


def test_the_size_has_a_limit(tmp_path: Path) -> None:
    (tmp_path / "large").write_bytes(b"#" * (LARGEST + 1))
    with pytest.raises(UserError, match="too large: expected at most 8 MB"):
        read_text(tmp_path / "large")


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("health = \u201c/up\u201d", ":9:10: not TOML: found a curly quote (U+201C)"),
        ('health = "/up\u201d', "found a curly quote (U+201D)"),
        ("workers\u00a0= 2", ":9:8: not TOML: found a no-break space"),
        ("\u200bworkers = 2", "found an invisible character (U+200B)"),
        ('health = "/up\u00a0"', "the text has a no-break space"),
        (r'static = "C:\Users"', "a backslash begins an escape"),
        ("drain = 20s", "write seconds as a plain number"),
        ("cache = {\n}", "must be on one line"),
        ('host = "café.example"', 'did you mean "xn--caf-dma.example"?'),
        ('host = "straße.example"', "its xn-- form"),
        ('jobs.a = { command = "a", at = "24:00" }', ":9:32: apps.web.jobs.a.at: expected the hour"),
        ('[base]\nntp = ["a\\nb"]', "base.ntp: expected a host name or an address"),
        ('[firewall]\negress = ["65536/udp"]', "expected a port up to 65535"),
        ('[backups]\nendpoint = "http://s3.example.com"', "expected a host name, or host:port"),
        ('[backups]\nregion = "a\\nb"', "expected the name of a region"),
        ('[backups]\nbucket = "s3://shop"', "expected the name of a bucket"),
        pytest.param("a." * 200_000 + "a = 1", "too deep", id="an endless key"),
    ],
)
def test_the_message_names_the_cause(tmp_path: Path, line: str, message: str) -> None:
    (tmp_path / "colonnade.toml").write_bytes(f"{SPEC}{line}\n".encode())
    with pytest.raises(UserError, match=re.escape(message)):
        load(tmp_path / "colonnade.toml")


def test_unusual_values_that_work_are_accepted(tmp_path: Path) -> None:
    tables = '[base]\nntp = ["fd00::1", "ntp.example.com nts"]\n[firewall]\negress = ["65535/udp"]\n'
    (tmp_path / "colonnade.toml").write_bytes(f'{SPEC}{tables}[backups]\nendpoint = "10.0.0.9:9000"'.encode())
    assert load(tmp_path / "colonnade.toml").site.name == "shop"


@pytest.mark.parametrize("data", [b"a\0bc", b"\0\0\0\1", b"a\0"])
def test_a_zero_byte_is_not_guessed_to_be_utf_16(tmp_path: Path, data: bytes) -> None:
    (tmp_path / "value").write_bytes(data)
    with pytest.raises(UserError, match="a zero byte and no byte order mark"):
        read_text(tmp_path / "value")
