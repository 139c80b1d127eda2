"""The README is short, and its figures are those of docs/measurements.md."""

import re

from tests.docs.pages import ROOT, prose, table_rows

README = (ROOT / "README.md").read_text()
FIGURE = re.compile(r"\d[\d.,]* (?:m?s|%|times|of \d+)(?!\w)")


def headline_figures():
    section = README.partition("## Figures")[2].partition("\n## ")[0]
    return {row[0]: row[-1] for row in table_rows(section)[1:]}


def test_each_figure_is_the_one_in_measurements():
    rows = table_rows((ROOT / "docs/measurements.md").read_text())
    figures = headline_figures()
    assert 1 <= len(figures) <= 6
    assert sorted((row[0], row[1]) for row in rows if row[0] in figures) == sorted(figures.items())


def test_it_has_no_other_figures():
    assert FIGURE.findall(prose(README)) == FIGURE.findall(" ".join(headline_figures().values()))


def test_it_fits_on_two_screens():
    assert len(README.splitlines()) <= 100
