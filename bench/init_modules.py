"""Compares `init` of 3,000 modules with the parsing of those files. Usage: python -m bench.init_modules"""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
import tempfile
from itertools import cycle, islice
from pathlib import Path

MODULES, LONGEST_MODULE = 3000, 50_000
MOST_TIMES, MOST_MEGABYTES = 3, 200
PARSE = "import ast, pathlib\nfor path in pathlib.Path().rglob('*.py'): ast.parse(path.read_bytes())"
APPS = {
    "Django": {
        "manage.py": "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'settings')\n",
        "wsgi.py": "application = get_wsgi_application()\n",
        "settings.py": "ROOT_URLCONF = 'urls'\nMEDIA_ROOT = 'media'\nMEDIA_URL = '/media/'\n",
    },
    "Flask": {"app.py": "from flask import Flask\napp = Flask(__name__)\n"},
}


def write_project(folder: Path, app: dict[str, str]) -> None:
    """Writes the app, and modules of the standard library as the rest of its code."""
    library = Path(sysconfig.get_path("stdlib"))
    paths = sorted(path for pattern in ("*.py", "*/*.py") for path in library.glob(pattern))
    usual = [path for path in paths if path.parent.name != "test" and path.stat().st_size <= LONGEST_MODULE]
    for number, path in enumerate(islice(cycle(usual), MODULES - len(app))):
        (package := folder / f"part{number // 30}").mkdir(exist_ok=True)
        (package / f"module{number}.py").write_bytes(path.read_bytes())
    for name, text in app.items():
        (folder / name).write_text(text)


def cost(command: list[str], folder: Path) -> tuple[float, float]:
    """Returns the processor seconds and the megabytes of a command."""
    with subprocess.Popen(command, cwd=folder, stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"{command[0]} failed in {folder}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> None:
    """Prints a line for each framework. Exits with 1 if a limit is missed."""
    missed = False
    for framework, app in APPS.items():
        with tempfile.TemporaryDirectory() as name:
            write_project(Path(name), app)
            parsing, _ = cost([sys.executable, "-W", "ignore", "-c", PARSE], Path(name))
            seconds, megabytes = cost([str(Path(sys.executable).with_name("colonnade")), "init"], Path(name))
        print(f"{framework}: {seconds:.1f} s, {seconds / parsing:.2f} times the parsing, {megabytes:.0f} MB")
        missed |= seconds > MOST_TIMES * parsing or megabytes > MOST_MEGABYTES
    sys.exit(missed)


if __name__ == "__main__":
    main()
