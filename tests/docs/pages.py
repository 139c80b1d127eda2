"""The pages of the documentation."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
PAGES = sorted(
    page for pattern in ("*.md", ".github/**/*.md", "docs/**/*.md", "examples/*.md") for page in ROOT.glob(pattern)
)
POINTERS = {page for page in PAGES if re.fullmatch(r"# .+\n\nSee \[.+\)\.\n", page.read_text())}
"""Pages that only lead to another page, because released versions print their paths."""
BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`([^`]+)`")


def name(page):
    return str(page.relative_to(ROOT))


def prose(text):
    return INLINE_CODE.sub("", BLOCK.sub("", text))


def table_rows(text):
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in text.splitlines() if line[:2] == "| "]
