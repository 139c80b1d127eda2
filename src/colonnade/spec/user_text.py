"""The one reader of text that users save or pipe in, whatever their editor or shell made of it."""

from __future__ import annotations

import json
import re
import sys
import unicodedata
from io import TextIOWrapper
from pathlib import Path
from typing import IO

from colonnade.errors import UserError
from colonnade.onhost.lib.sizes import format_size

LARGEST = 8 << 20
"""Bytes. A spec with a thousand servers has 0.1 MB, and a provider's JSON for them about 6."""
STDIN = "stdin"
CURLY_QUOTES = "\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb"
DASHES = "\u2010\u2011\u2012\u2013\u2014\u2212"


def read_text(path: Path, errors: str = "strict") -> str:
    """Reads a file's text, with LF at the end of lines. Raises OSError, and UserError like `decode`."""
    with path.open("rb") as file:
        return _with_line_feeds(decode(file, str(path), errors))


def read_stdin() -> str:
    """Reads standard input, as `read_text` reads a file."""
    return _with_line_feeds(_decoded_stdin())


def read_value_from_stdin() -> str:
    """Reads standard input without the line end that `echo` or an editor adds. All others are part of the value."""
    text = _decoded_stdin()
    return text.removesuffix("\r\n" if text.endswith("\r\n") else "\n")


def _decoded_stdin() -> str:
    """Reads all of standard input as text, in whatever encoding it has."""
    return decode(sys.stdin.buffer, STDIN) if isinstance(sys.stdin, TextIOWrapper) else sys.stdin.read()


def decode(file: IO[bytes], where: str, errors: str = "strict") -> str:
    """Reads a file as text, without a byte order mark.

    Raises UserError if it is too large, or in an encoding that it does not name.

    `errors` is that of `bytes.decode`, for files that another program judges.
    """
    data = file.read(LARGEST + 1)
    if len(data) > LARGEST:
        text = f"too large: expected at most {format_size(LARGEST)} of text"
        raise UserError(where, text, "check that this is the right file")
    # PowerShell writes UTF-16 where output is redirected, and so do spreadsheets for "Unicode text".
    encoding = json.detect_encoding(data).upper().removesuffix("-SIG")
    try:
        text = data.decode(encoding, errors).lstrip("\ufeff")
    except UnicodeDecodeError as error:
        lines = data[: error.start].decode(encoding, "replace").lstrip("\ufeff").split("\n")
        text = f"not {encoding} text (byte {error.start + 1})"
        if encoding == "UTF-8":
            text += ": it may be in a code page such as Windows-1252"
        raise UserError(f"{where}:{len(lines)}:{len(lines[-1]) + 1}", text, "save it as UTF-8") from None
    if errors == "strict" and encoding.endswith(("-BE", "-LE")) and not re.match(r"[\t-~]{4}", text):
        problem = f"has a zero byte and no byte order mark: it may be {encoding} text, or no text"
        raise UserError(where, problem, "save it as UTF-8")
    return text


def lookalike(char: str) -> tuple[str, str] | None:
    """Returns (name, advice) for a character that word processors and web pages put in place of a plain one."""
    if char.isascii():
        return None
    code, category = f"U+{ord(char):04X}", unicodedata.category(char)
    if char in CURLY_QUOTES:
        return f"a curly quote ({code})", "replace it with a straight quote"
    if char in DASHES:
        return f"a typographic dash ({code})", "replace it with a hyphen (-)"
    if category.startswith("Z"):
        return f"a {'no-break' if 'NO-BREAK' in unicodedata.name(char) else 'special'} space ({code})", "retype it"
    return (f"an invisible character ({code})", "delete it") if category == "Cf" else None


def _with_line_feeds(text: str) -> str:
    """Converts line ends to LF. Spreadsheets on a Mac may end lines with CR alone."""
    return text.replace("\r\n" if "\n" in text else "\r", "\n")
