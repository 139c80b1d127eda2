"""The command reads and writes UTF-8 in a locale that is ASCII."""

import os
import subprocess
import sys
from pathlib import Path

from tests.init.projects import write

ASCII = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}


def test_init_and_check_work_in_an_ascii_locale(tmp_path):
    files = {"app.py": "app = Flask(__name__)\n", "Procfile": "web: CITY=Zürich gunicorn app:app\n"}
    spec = write(tmp_path, files)
    variables = os.environ | ASCII | {"XDG_CONFIG_HOME": str(tmp_path / "config")}
    for verb in ("init", "check"):
        command = [Path(sys.executable).with_name("colonnade"), verb]
        done = subprocess.run(command, cwd=tmp_path, env=variables, stdin=subprocess.DEVNULL, capture_output=True)
        assert done.returncode == 0, done.stderr
    assert "CITY=Zürich".encode() in spec.read_bytes()
