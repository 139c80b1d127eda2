"""scripts/setup installs what the tests call."""

from __future__ import annotations

import subprocess
from pathlib import Path

SETUP = (Path(__file__).parents[1] / "scripts/setup").read_text()
LACKING = "lacking() {" + SETUP.partition("\nlacking() {")[2].partition("\n}\n")[0] + "\n}"


def lacking(*words: str) -> set[str]:
    """Packages for a computer that has no program but a shell and Python packages of its own."""
    script = f'is_current() {{ true; }}; {LACKING}; lacking "$@"'
    done = subprocess.run(
        ["/bin/sh", "-c", script, "setup", *words], env={"PATH": "/nowhere"}, capture_output=True, text=True, check=True
    )
    return set(done.stdout.split())


def test_images_are_built_in_tests_alone() -> None:
    assert lacking() == set()
    assert "mmdebstrap" in lacking("lab")
    for_tests = {
        "chromium",
        "libatomic1",
        "lua-check",
        "podman",
        "busybox-static",
        "ruby-activerecord",
        "ruby-pg",
        "openssh-client",
    }
    assert lacking("lab", "tests") - lacking("lab") == for_tests
