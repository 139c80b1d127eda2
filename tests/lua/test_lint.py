"""luacheck reads the Lua as servers get it."""

import subprocess

import pytest

from colonnade.components.haproxy import CROWD_LUA
from tests.golden import running_server
from tests.lua.proxy import write_files
from tests.sites import ROOT, file_of

pytestmark = pytest.mark.lab
READS = "consistent"
SHOP = 'apps.shop = { path = ".", wsgi = "shop:app", prefix = "/shop", env.DIRECT = "${DATABASE_DIRECT_URL}" }'
SITE = running_server.SITE + SHOP


def test_luacheck_finds_nothing(design, tmp_path):
    write_files(design, "a", tmp_path)
    (tmp_path / "crowd.lua").write_text(file_of(design, "a", CROWD_LUA))
    files = sorted(tmp_path.rglob("*.lua"), key=lambda file: file.name)
    assert [file.name for file in files] == sorted(template.stem for template in (ROOT / "src").rglob("*.lua.j2"))
    # The files share the functions that they define at their top level.
    options = [
        "--std",
        "lua54",
        "--allow-defined-top",
        "--no-max-line-length",
        "--no-self",
        "--read-globals",
        "core",
        "filter",
    ]
    done = subprocess.run(["luacheck", "--no-color", "--quiet", *files, *options], text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr
