"""The README is short, and its figures are those of docs/measurements.md."""

import re

from tests.docs.pages import ROOT, prose, table_rows

README = (ROOT / "README.md").read_text()
FIGURE = re.compile(r"\d[\d.,]* (?:m?s|%|times|of \d+)(?!\w)")


def headline_figures():
    """Returns the bold words of the section "Figures"."""
    section = README.partition("## Figures")[2].partition("\n## ")[0]
    return re.findall(r"\*\*(.+?)\*\*", section)


def test_each_figure_is_the_one_in_measurements():
    results = {row[1] for row in table_rows((ROOT / "docs/measurements.md").read_text())}
    assert 1 <= len(headline_figures()) <= 5
    assert set(headline_figures()) <= results


def test_it_has_no_other_figures():
    assert FIGURE.findall(prose(README)) == FIGURE.findall(" ".join(headline_figures()))


def test_the_first_screen_has_the_spec_and_the_commands():
    screen = "\n".join(README.splitlines()[:25])
    wanted = ("```toml", "uv tool install", "colonnade apply", "colonnade deploy", "make demo", "make test", "never")
    assert [words for words in wanted if words not in screen] == []


def test_it_fits_on_two_screens():
    assert len(README.splitlines()) <= 100
