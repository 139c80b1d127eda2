"""scripts/setup installs what the tests call."""

from __future__ import annotations

import shutil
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


def test_a_mac_gets_its_venv_and_is_told_that_it_has_no_lab(tmp_path: Path) -> None:
    """It has neither flock nor sha256sum."""
    stand_ins = {
        "scripts/setup": SETUP,
        "bin/uname": "#!/bin/sh\necho Darwin",
        "bin/shasum": "#!/bin/sh\ncat",
        ".venv/bin/python": "#!/bin/sh\n",
        ".venv/bin/pip": f"#!{tmp_path}/.venv/bin/python\n",
        "requirements.lock": "a==1\n",
        "pyproject.toml": "",
    }
    for name, text in stand_ins.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o700)
    for tool in ("cat", "date", "dirname", "grep", "rm", "sed"):
        (tmp_path / "bin" / tool).symlink_to(shutil.which(tool))

    def setup(*words: str) -> subprocess.CompletedProcess[str]:
        command = [tmp_path / "scripts/setup", *words]
        return subprocess.run(command, env={"PATH": f"{tmp_path}/bin"}, capture_output=True, text=True)

    refused = setup("lab")
    assert (refused.returncode, refused.stderr.splitlines()[0]) == (1, "error: the lab's machines need Linux")
    assert setup().returncode == 0
    assert "a==1" in (tmp_path / ".venv/.made-for").read_text()
