"""No code outside the package `upgrade` knows of an older release. pyproject.toml has the rule for its imports."""

import re

import pytest

from tests.docs.test_no_history import SERIES
from tests.promises.releases import RELEASES, ROOT

SOURCE = ROOT / "src/colonnade"
OLD_RELEASE = re.compile(
    rf"(?<![\d.])(?:{SERIES})\.\d(?!\.?\d)|\b(?:before|since|until) (?:{SERIES})(?![\d.]*\s?m?s\b)"
    rf"|\b(?:older|earlier) (?:colonnade|versions\b|labs?\b)|\b(?:{'|'.join(commit[:7] for commit in RELEASES)})",
    re.IGNORECASE,
)
# With the reason for which each file may speak of one.
EXCEPTIONS = {
    "version.py": "names this release",
    "model/site_version.py": "refuses a site of another version",
    "operations/opening/last_apply.py": "refuses to undo the apply of a newer version",
    "cli/apply.py": "--overwrite allows that",
    "operations/deploy/saved/release_terms.py": "reads the releases in a bucket, which a lost site cannot migrate",
}


def test_only_the_package_upgrade_names_an_older_release():
    files = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".j2", ".sh", ".sql", ".lua", ".toml"))
    found = {str(path.relative_to(SOURCE)) for path in files if OLD_RELEASE.search(path.read_text())}
    assert {name for name in found if not name.startswith("upgrade/")} == EXCEPTIONS.keys()


@pytest.mark.parametrize(
    ("text", "is_found"),
    [
        ("# 0.5.0 has stored no end.", True),
        ("set up before 0.4, with", True),
        ("An older colonnade sends none", True),
        ("a site of b61844d", True),
        ("10.0.1.0/24 and 0.1.0.2", False),
        ("not before 0.5 s", False),
        ("return to an earlier release of the app", False),
    ],
)
def test_a_release_is_told_from_addresses_and_times(text, is_found):
    assert bool(OLD_RELEASE.search(text)) == is_found
