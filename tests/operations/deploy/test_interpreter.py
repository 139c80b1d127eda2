"""An app's own Python is a layer of its releases."""

from __future__ import annotations

import asyncio
import json
import os
import re
import shutil
import subprocess
import sys
from dataclasses import replace
from datetime import date
from pathlib import Path

import pytest

from colonnade.build.bundle import build
from colonnade.build.check import check
from colonnade.build.conda_forge import MIRROR
from colonnade.build.uv import UnreachableError
from colonnade.build.wheels import DEBIAN_13, Target
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.onhost.steps.release import variables
from colonnade.operations import old_python
from colonnade.operations.deploy.saved.kept_release import ReleaseStore
from tests.build.channel import PLACEHOLDER, publish_python, served
from tests.build.source_packages import source_package
from tests.operations.deploy.test_kept_release import Bucket
from tests.sites import designed


@pytest.fixture(autouse=True)
def channel(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    for version in ("3.12.1", "3.12.10", "3.14.2"):
        publish_python(tmp_path / "channel", version)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "user-cache"))
    with served(tmp_path / "channel") as url:
        monkeypatch.setenv(MIRROR, url)
        yield tmp_path / "channel"


def contents(built, kind="python"):
    (layer,) = built.of(kind)
    return {member.name: member.read() for member in layer.members}


def python_of(built):
    return json.loads(contents(built)["versions.json"])["versions"]["python"]


def a_day_passes(cache):
    for path in cache.glob("python-*.json"):
        os.utime(path, (0, path.stat().st_mtime - 86401))


def test_the_layer_has_what_a_server_needs_and_looks_for_debians_data(bundle):
    files = contents(bundle(python="3.12"))
    assert sorted(files) == [
        "bin/python3.12",
        "lib/libcrypto.so.3",
        "lib/libcrypto.so.3.0",
        "lib/python3.12/_sysconfigdata.py",
        "lib/python3.12/os.py",
        "versions.json",
    ]
    assert files["lib/python3.12/_sysconfigdata.py"] == b"TZPATH = '/usr/share/zoneinfo'\n"
    padding = bytes(len(PLACEHOLDER) - len("/usr/lib"))
    assert files["lib/libcrypto.so.3"] == b"3.6.0\0/usr/lib/ssl/cert.pem" + padding + b"\0end"


def test_commands_lead_to_the_layer(bundle):
    built = bundle(python="3.12")
    target = f"/srv/colonnade/web/layers/{built.of('python')[0].name}/bin/python3.12".encode()
    commands = {name: content for name, content in contents(built, "site").items() if name.startswith("bin/")}
    assert commands == dict.fromkeys(("bin/python", "bin/python3", "bin/python3.12"), target)


def test_only_the_apps_interpreter_finds_its_packages(bundle, tmp_path):
    """This computer's Python stands for the release's."""
    python, site = Path(sys.executable).resolve(), tmp_path / "release/site"
    files = contents(bundle(python="3.12"), "site")
    packages = site / "lib/python{}.{}/site-packages".format(*sys.version_info)
    packages.mkdir(parents=True)
    (packages / "colonnade.pth").write_bytes(files["lib/python3.12/site-packages/colonnade.pth"])
    (site / "pyvenv.cfg").write_text(re.sub("/srv/.*", str(python.parent), files["pyvenv.cfg"].decode()))
    (site / "bin").mkdir()
    (site / "bin/python3").symlink_to(python)
    (site / "pictures.py").touch()
    subprocess.run([site / "bin/python3", "-c", "import pictures"], env={}, check=True)
    assert f"\nPYTHONPATH={site.parent}/app\n" in variables(str(site.parent), "1")
    assert "pyvenv.cfg" not in contents(bundle(python="3.12", env=(("PYTHONPATH", "src:../site"),)), "site")


def test_a_newer_build_comes_with_the_next_days_deploy(bundle, channel, cache):
    first = bundle(python="3.12")
    publish_python(channel, "3.12.11")
    assert (python_of(first), bundle(python="3.12").release) == ("3.12.10", first.release)
    a_day_passes(cache)
    second = bundle(python="3.12")
    assert python_of(second) == "3.12.11" and second.release != first.release


def test_without_an_answer_only_a_known_build_serves(bundle, channel, cache):
    first, said = bundle(python="3.12"), []
    a_day_passes(cache)
    shutil.rmtree(channel)
    assert bundle(say=said.append, python="3.12").release == first.release
    assert said == ["warning: web: conda-forge does not answer, so Python 3.12.10 may not be the newest"]
    with pytest.raises(UnreachableError, match=r"apps\.web\.python: cannot look up Python 3\.14"):
        bundle(python="3.14")


def test_a_package_with_another_hash_is_refused(bundle, channel, cache):
    folder = channel / "conda-forge/linux-64"
    shutil.copy(folder / "python-3.12.1-0.tar.bz2", folder / "python-3.12.10-0.tar.bz2")
    with pytest.raises(UserError, match=r"python-3\.12\.10-0\.tar\.bz2 does not have the hash"):
        bundle(python="3.12")
    assert not [path for path in cache.iterdir() if path.is_dir()]


def test_each_processor_gets_its_build_whatever_debians_python_is(folder, write, channel, cache):
    publish_python(channel, "3.12.9", "linux-aarch64")
    app = App("web", folder, command="python -m shop.main", python="3.12")
    targets = (DEBIAN_13, Target("3.14", "x86_64"), Target("3.13", "aarch64"))
    built = build(app, print, targets, cache=cache)
    for target in targets:
        site, own = (layer for layer in built.of("site", "python") if layer.fits(target.python, target.machine))
        assert own.name in next(member.target for member in site.members if member.name == "bin/python")
        assert (b"linux-aarch64" in own.members[0].read()) == (target.machine == "aarch64")
    with pytest.raises(UserError, match=r"conda-forge has no Python 3\.14 for aarch64"):
        check(replace(app, python="3.14"), targets[2], print, cache)


@pytest.mark.parametrize(("required", "hint"), [(">=3.14", 'set python = "3.14"'), ("<3", "from a Dockerfile")])
def test_a_python_that_the_project_excludes_is_refused(bundle, write, required, hint):
    write("pyproject.toml", f'[project]\nname = "shop"\nversion = "1"\nrequires-python = "{required}"\n')
    with pytest.raises(UserError, match=r"and the release would have 3\.12\.10") as caught:
        bundle(python="3.12")
    assert hint in caught.value.hint


@pytest.mark.slow
def test_debians_python_is_blamed_only_if_the_build_fails(bundle, write, folder):
    write("pyproject.toml", '[project]\nname = "shop"\nversion = "1"\nrequires-python = "==3.12.*"\n')
    said = []
    assert not bundle(say=said.append).of("python")
    problem = "pyproject.toml requires Python ==3.12.*, and the servers have 3.13"
    assert said == [f'warning: web: {problem}: set python = "3.12" in [apps.web]']
    source_package(folder / "index", "plain")
    write("requirements.txt", f"--no-index\n--find-links ./index\nplain==1 --hash=sha256:{'0' * 64}\n")
    with pytest.raises(UserError) as caught:
        bundle()
    assert (caught.value.where, caught.value.problem) == ("apps.web.python", problem)
    assert "plain==1 for the servers has none of the hashes" in caught.value.detail


@pytest.mark.slow
def test_the_interpreter_is_sent_once_and_goes_back_with_the_code(bench):
    def started():
        machine = bench.world.machines["app2"]
        (worker,) = (name for name in ("1", "1b") if machine.generation(name))
        program = re.search(r"(?m)^ExecStart=(\S+)", machine.unit_file(f"colonnade-web@{worker}.service"))[1]
        return program if program == "/usr/bin/python3" else Path(program).readlink().name

    # Only the units matter here, so the releases need no application server.
    bench.app = replace(bench.app, asgi="main:app", command=None)
    as_command = replace(bench, app=replace(bench.app, asgi=None, command="true"))
    debians = bench.ship(as_command.built())
    as_command.app = replace(as_command.app, python="3.12")
    bench.ship(as_command.built())
    assert started() == "python3.12"
    bench.write(**{"main.py": "app = 2\n"})
    bench.world.log.clear()
    bench.ship(as_command.built())
    assert bench.world.log.count("app2: fill_layer") == 1
    assert not (bench.world.machines["web1"].root / "current/python").exists()
    bench.rollback(debians)
    assert started() == "/usr/bin/python3"


def test_doctor_names_an_old_build_and_the_next_deploy_takes_the_new_build(bundle, channel, cache, folder, monkeypatch):
    monkeypatch.setattr(old_python, "default_cache", lambda: cache)
    site, app = designed("trio").layout.site, App("web", folder)
    live = contents(bundle(python="3.14"))["versions.json"].decode()
    assert old_python.findings_of(site, app, live, date(2027, 1, 1)) == []
    publish_python(channel, "3.14.3", openssl="3.6.1")
    (finding,) = old_python.findings_of(site, app, live, date(2027, 1, 1))
    assert finding.problem == "the Python of web is an old build: python 3.14.2 (now 3.14.3), openssl 3.6.0 (now 3.6.1)"
    assert finding.hint.startswith("colonnade deploy --app web")
    assert python_of(bundle(python="3.14")) == "3.14.3"
    shutil.rmtree(channel)
    assert [finding.problem for finding in old_python.findings_of(site, app, live, date(2030, 9, 1))] == [
        "web runs on Python 3.14, which gets no security fixes after 2030-10",
        "the Python of web: cannot be checked: cannot look up Python 3.14",
    ]


def test_the_copy_in_the_bucket_has_the_interpreter_for_a_standby(bundle, tmp_path):
    built, store = bundle(python="3.12"), ReleaseStore(Bucket(), tmp_path)
    asyncio.run(store.save("web", built))
    loaded = asyncio.run(store.load("web"))
    assert contents(loaded) == contents(built) and contents(loaded, "site") == contents(built, "site")
    assert [layer.entries for layer in loaded.layers] == [layer.entries for layer in built.layers]
