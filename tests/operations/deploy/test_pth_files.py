"""`.pth` files of packages work in every process of a release, as in a virtual environment."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

from colonnade.build.bundle import build
from colonnade.build.wheels import Target
from colonnade.components.app.sandbox import RELEASES, unit_properties
from tests.operations.deploy.bench import Bench

# Not the one of a virtual environment, which has no site directory of the user.
PYTHON = f"{sys.base_prefix}/bin/python3"
HERE = Target(f"{sys.version_info.major}.{sys.version_info.minor}", "x86_64")
WHEEL = {
    "hooked.py": "import sys\nearly = 'sitecustomize' not in sys.modules\n",
    "inner/vendored.py": "",
    "hooked-start.pth": "import hooked\n",
    "hooked-folder.pth": "inner\n",
    "hooked-1.dist-info/METADATA": "Metadata-Version: 2.1\nName: hooked\nVersion: 1\n",
    "hooked-1.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    "hooked-1.dist-info/RECORD": "",
}


def deployed(bench: Bench, wheel: dict[str, str]) -> None:
    """The app with one package."""
    with ZipFile(bench.folder / "hooked-1-py3-none-any.whl", "w") as file:
        for name, text in wheel.items():
            file.writestr(name, text)
    bench.write(**{"requirements.txt": "--no-index\n./hooked-1-py3-none-any.whl\n"})
    for machine in bench.world.machines.values():
        machine.python = HERE.python
    bench.ship(build(bench.app, bench.said.append, (HERE,), cache=bench.folder.parent / "cache"))


def environment(bench: Bench) -> dict[str, str]:
    """What systemd gives to a process of the live release."""
    machine = bench.world.machines["app1"]
    lines = [line for line in unit_properties(bench.app, "current") if line.startswith("Environment=")]
    words = " ".join(line.removeprefix("Environment=") for line in lines).replace(RELEASES, str(machine.folder))
    return dict(word.split("=", 1) for word in (*words.split(), *machine.text("current/release.env").splitlines()))


def printed(bench: Bench, code: str) -> str:
    command = (PYTHON, "-c", code)
    return subprocess.run(command, env=environment(bench), capture_output=True, text=True, check=True).stdout.strip()


def test_they_add_folders_and_run_code_before_the_apps_sitecustomize(bench: Bench) -> None:
    bench.write(**{"sitecustomize.py": "import vendored\n"})
    deployed(bench, WHEEL)
    code = "import sys; print(sys.modules['hooked'].early, 'vendored' in sys.modules)"
    assert printed(bench, code) == "True True"
    child = f"import subprocess, sys; subprocess.run([sys.executable, '-c', {code!r}])"
    assert printed(bench, child) == "True True"


def test_the_apps_modules_come_first_and_no_folder_twice(bench: Bench) -> None:
    bench.write(**{"vendored.py": "", "hooked.py": "early = 'own'\n"})
    deployed(bench, WHEEL)
    assert printed(bench, "import hooked; print(hooked.early)") == "own"
    paths = printed(bench, "import sys; print(*sys.path[1:], sep='\\n')").splitlines()
    assert [Path(path).name for path in paths[:2]] == ["app", "site"]
    assert len({Path(path).resolve() for path in paths}) == len(paths)
    assert Path(paths[1], "inner") in map(Path, paths)


def test_without_them_a_release_is_as_before(bench: Bench) -> None:
    deployed(bench, {name: text for name, text in WHEEL.items() if not name.endswith(".pth")})
    machine = bench.world.machines["app1"]
    assert machine.text("current/release.env") == f"COLONNADE_RELEASE={machine.current()}\n"
    assert sorted(path.name for path in (machine.root / "current/site").iterdir()) == [
        "hooked-1.dist-info",
        "hooked.py",
        "inner",
    ]
