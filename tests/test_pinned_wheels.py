"""A container gets the packages that its own Python installs, whichever Python downloads them."""

import pytest

from tests.pinned_wheels import pins_for
from tests.sites import ROOT

LOCK = r"""a==1 \
    --hash=sha256:11 \
    --hash=sha256:12
    # via colonnade
b==2 ; python_full_version < '3.11.5' \
    --hash=sha256:22
b==4 ; python_full_version >= '3.11.5' \
    --hash=sha256:44
c==5 ; python_version == '3.13' \
    --hash=sha256:55
"""


@pytest.mark.parametrize(
    ("python", "chosen"),
    [
        ("3.11.2", ["b==2 --hash=sha256:22"]),
        ("3.11.7", ["b==4 --hash=sha256:44"]),
        ("3.13", ["b==4 --hash=sha256:44", "c==5 --hash=sha256:55"]),
        ("3.13.5", ["b==4 --hash=sha256:44", "c==5 --hash=sha256:55"]),
    ],
)
def test_markers_are_judged_by_the_python_of_the_container(python, chosen):
    assert pins_for(python, LOCK) == ["a==1 --hash=sha256:11 --hash=sha256:12", *chosen]


def test_the_lock_gives_debian_13_one_version_of_each_package():
    names = [pin.partition("==")[0] for pin in pins_for("3.13.5", (ROOT / "requirements.lock").read_text())]
    assert "pytest" in names
    assert len(names) == len(set(names))
