"""Runs the commands of docs/tutorial.md without a pause, and compares what they print with the page."""

from __future__ import annotations

import os
import re
import subprocess
from itertools import pairwise
from pathlib import Path

import pytest

from tests.docs.pages import BLOCK, ROOT
from tests.lab.sites import COMMAND, LabSite, renamed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]

# The first block installs what the tests have already.
_, APP, MIGRATION, REQUIREMENTS, *STEPS = BLOCK.findall((ROOT / "docs/tutorial.md").read_text())
ADDRESS = "10.77.144.11"


def without_details(text):
    """Replace what differs between runs: the suffix of the site's name, release IDs, times and addresses."""
    text = re.sub(r"\bshop-\w+", "shop", text)
    return re.sub(r" +", " ", re.sub(r"\b[0-9a-f]{12}\b|\d+\.[\d.]*\d|\d+(?= m?s\b)", "N", text))


def run(commands, folder):
    variables = {**os.environ, "PATH": f"{Path(COMMAND).parent}:{os.environ['PATH']}"}
    done = subprocess.run(
        ["bash", "-ec", f"exec 2>&1\n{commands}"], cwd=folder, env=variables, input="", capture_output=True, text=True
    )
    print(commands, done.stdout, sep="")
    # Without a terminal `try` ends by itself, and the page lets it find a fault.
    assert done.returncode == (commands == "colonnade try\n"), commands
    return done.stdout


def add_marked_line(spec, table):
    (line,) = re.findall(r"^.*# add this line\n", table, re.MULTILINE)
    spec.write_text(spec.read_text().replace("[apps.web]\n", f"[apps.web]\n{line}"))


def test_each_step_prints_what_the_page_shows(tmp_path):
    site = LabSite(tmp_path / "shop/colonnade.toml")
    folder = site.spec.parent
    folder.mkdir()
    for name, (_, text) in {"shop.py": APP, "migrate.py": MIGRATION, "requirements.txt": REQUIREMENTS}.items():
        (folder / name).write_text(text)
    missing = []
    try:
        for (language, block), (next_language, shown) in pairwise([*STEPS, ("", "")]):
            if language == "toml":
                add_marked_line(site.spec, block)
            elif language == "sh":
                commands = block.replace(ADDRESS, site.session.site.servers[0].address) if ADDRESS in block else block
                printed = without_details(run(commands, folder if site.spec.exists() else tmp_path))
                if "colonnade init" in block:
                    renamed(site.spec)
                lines = [] if next_language else without_details(shown).splitlines()
                missing += [line for line in lines if line.strip(" …") not in printed]
    finally:
        site.run("lab", "down", check=False)
    assert missing == []
