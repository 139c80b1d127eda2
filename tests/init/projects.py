"""Small projects, and what `init` makes of them."""

from __future__ import annotations

import contextlib
import io
import json
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from colonnade.cli.init import init
from colonnade.spec import load

NODE = {"Dockerfile": 'FROM node:24\nENV PORT=3000\nCMD ["node", "index.js"]\n'}
PYTHON_IMAGE = {"Dockerfile": 'FROM python:3.13\nCMD ["gunicorn", "app:app"]\n'}
FLASK = "import os\nfrom flask import Flask\napp = Flask(__name__)\n"


def django(settings: str = "", urls: str = "", folder: str = "") -> dict[str, str]:
    head = "import os\nfrom pathlib import Path\nTOP = Path(__file__).resolve().parent.parent\n"
    return {
        f"{folder}manage.py": "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'wiki.settings')\n",
        f"{folder}wiki/wsgi.py": "application = get_wsgi_application()\n",
        f"{folder}wiki/settings.py": f"{head}ROOT_URLCONF = 'wiki.urls'\n{settings}",
        f"{folder}wiki/urls.py": urls,
    }


def compose(web: dict[str, Any] | None = None, **services: dict[str, Any]) -> dict[str, str]:
    """JSON is YAML too."""
    return {**NODE, "compose.yaml": json.dumps({"services": {"web": {"build": ".", **(web or {})}, **services}})}


@dataclass
class Result:
    spec: dict[str, Any]
    text: str
    account: list[dict[str, Any]]
    notes: list[str]

    @property
    def app(self) -> dict[str, Any]:
        return self.spec["apps"]["web"]

    @property
    def risks(self) -> dict[str, str]:
        """Of the open entries, by name, without the question that every Procfile has."""
        entries = (entry for entry in self.account if entry["state"] == "open" and entry["name"] != "config vars")
        return {entry["name"]: entry["risk"] for entry in entries}

    def reason(self, name: str) -> str:
        return next(entry["reason"] for entry in self.account if entry["name"] == name)

    def state(self, name: str) -> str:
        (state,) = {entry["state"] for entry in self.account if entry["name"] == name}
        return state


def write(folder: Path, files: dict[str, str]) -> Path:
    """Returns the path of the spec."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder / "colonnade.toml"


def initialised(folder: Path, files: dict[str, str], deployment: str | None = None) -> Result:
    """For every project: the spec loads, each entry has one outcome, and a used one names a key that the spec has."""
    path = write(folder, files)
    with contextlib.redirect_stdout(io.StringIO()) as output:
        init(path, output="json", deployment=deployment)
    load(path)
    document, spec = json.loads(output.getvalue()), tomllib.loads(path.read_text())
    for entry in document["account"]:
        outcome = {"used": "key", "left out": "reason", "open": "question"}[entry["state"]]
        assert [name for name in ("key", "reason", "question") if entry[name]] == [outcome]
        table = spec
        for part in entry["key"].split(".") if entry["key"] else ():
            assert part in table, entry
            table = table[part]
    return Result(spec, path.read_text(), document["account"], document["notes"])


def flask(requirements: str, source: str = FLASK) -> dict[str, str]:
    return {"app.py": source, "requirements.txt": requirements}


def image(steps: str, **files: str) -> dict[str, str]:
    return {"Dockerfile": f"FROM node\nEXPOSE 80\n{steps}\nCMD serve", **files}


def assert_only_faulty_is_asked(
    folder: Path, name: str, risk: str, faulty: dict[str, str], sound: dict[str, str]
) -> None:
    assert initialised(folder / "faulty", faulty).risks.get(name) == risk
    assert name not in initialised(folder / "sound", sound).risks
