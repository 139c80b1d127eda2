"""Links between the pages resolve, and so do the pages that the source names."""

import re
from functools import cache

from tests.docs.pages import BLOCK, PAGES, POINTERS, ROOT, name, prose, table_rows

LINK = re.compile(r"\]\(([^)\s]+)\)")
PRINTED_BY_RELEASES = """
certificates.md costs.md custom-domains.md data.md#pull-the-database-to-your-laptop delete-a-site.md disasters.md
domains.md#change-the-domain drills.md lab.md#buckets monitoring.md read-only-sql.md scale.md try.md
rename-or-remove-an-app.md#remove-an-app standby.md#try-it-in-the-lab
"""


@cache
def anchors(page):
    """Of its headings, as forges make them: in lower case, without punctuation, hyphens for spaces."""
    headings = re.findall(r"^#+ (.+)$", BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


@cache
def links(page):
    """Target and anchor of each relative link, by its text."""
    relative = [link for link in LINK.findall(prose(page.read_text())) if not re.match(r"\w+:", link)]
    parts = {link: link.partition("#") for link in relative}
    return {
        link: ((page.parent / path).resolve() if path else page, anchor) for link, (path, _, anchor) in parts.items()
    }


def broken_links(page):
    return [
        link
        for link, (target, anchor) in links(page).items()
        if not target.exists() or (anchor and anchor not in anchors(target))
    ]


def test_links_resolve():
    assert [(name(page), link) for page in PAGES for link in broken_links(page)] == []


def test_broken_links_are_found(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(
        "# One, two\n[a](#one-two) [b](#three) [c](missing.md) [d](https://example.com/) `[e](code.md)`\n"
        "```sh\n# three\n```\n"
    )
    assert broken_links(page) == ["#three", "missing.md"]


def test_the_index_lists_every_page():
    """The site's navigation comes from it. Runbooks and design notes have lists of their own."""
    index = ROOT / "docs/README.md"
    listed = {
        (index.parent / LINK.findall(row[0])[0]).resolve() for row in table_rows(index.read_text()) if "](" in row[0]
    }
    pages = {
        page for page in PAGES if page.is_relative_to(index.parent) and page.parent.name not in ("runbooks", "design")
    }
    assert [name(page) for page in pages - listed - POINTERS - {index}] == []


def test_every_page_is_linked():
    linked = {target for page in PAGES for target, _ in links(page).values() if target != page}
    assert [name(page) for page in PAGES if page.is_relative_to(ROOT / "docs") and page not in linked | POINTERS] == []


def test_links_that_released_versions_print_lead_somewhere(tmp_path):
    page = tmp_path / "printed.md"
    page.write_text(" ".join(f"[page]({ROOT}/docs/{link})" for link in PRINTED_BY_RELEASES.split()))
    assert broken_links(page) == []


def test_pages_that_the_source_names_exist():
    files = [file for pattern in ("*.py", "*.j2", "*.sh") for file in (ROOT / "src").rglob(pattern)]
    named = {path for file in files for path in re.findall(r"\bdocs/[a-z0-9/-]+\.md", file.read_text())}
    assert named
    assert [path for path in named if not (ROOT / path).exists()] == []
