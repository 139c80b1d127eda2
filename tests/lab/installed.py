"""colonnade as users install it, outside the checkout."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import uv

from tests.sites import ROOT


def install(source: Path, folder: Path) -> Path:
    """The command that `uv tool install` makes, with the newest packages that the project allows."""
    places = {"UV_TOOL_DIR": str(folder / "tools"), "UV_TOOL_BIN_DIR": str(folder / "bin")}
    line = [uv.find_uv_bin(), "tool", "install", "--python", sys.executable, str(source)]
    subprocess.run(line, env={**os.environ, **places}, check=True)
    return folder / "bin/colonnade"


def build_wheel(folder: Path) -> Path:
    line = [uv.find_uv_bin(), "build", "--wheel", "--python", sys.executable, "--out-dir", str(folder), str(ROOT)]
    subprocess.run(line, check=True)
    return next(folder.glob("*.whl"))
