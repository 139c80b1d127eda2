"""The number that `--version` prints leads to a section of the changelog, and each release has a number and a date."""

import re

from packaging.version import Version

from colonnade.version import VERSION
from tests.docs.pages import ROOT

CHANGELOG = (ROOT / "CHANGELOG.md").read_text()
SECTIONS = CHANGELOG.split("\n## ")[1:]
HEADING = re.compile(r"(?P<number>\d+\.\d+\.\d+) \((?P<date>\d{4}-\d\d-\d\d|unreleased)\)\n")


def test_the_first_section_is_that_of_this_version():
    heading, version = HEADING.match(SECTIONS[0]), Version(VERSION)
    assert heading["number"] == version.base_version
    assert (heading["date"] == "unreleased") == version.is_devrelease


def test_the_newest_release_comes_first():
    numbers = [Version(HEADING.match(section)["number"]) for section in SECTIONS]
    assert numbers == sorted(set(numbers), reverse=True)


def test_each_released_commit_has_a_section():
    named = re.findall(r"^## .* \(\d.*\)\n\nCommit (\w{7})\.", CHANGELOG, re.MULTILINE)
    assert named[::-1] == [commit[:7] for commit in (ROOT / ".last-release").read_text().split()]


def test_each_release_after_the_first_begins_with_what_to_do():
    assert {re.search(r"^### (.+)", section, re.MULTILINE)[1] for section in SECTIONS[:-1]} == {"What to do"}
