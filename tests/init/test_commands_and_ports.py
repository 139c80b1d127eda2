"""The commands and ports that a project declares."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.init.projects import FLASK, compose, initialised

PROCFILE = {"app.py": FLASK, "Procfile": "worker: python work.py\nrecount: python recount.py"}


def test_an_entry_of_a_procfile_may_run_only_on_request(tmp_path: Path) -> None:
    result = initialised(tmp_path, PROCFILE | {"work.py": "", "recount.py": ""})
    assert (list(result.app["processes"]), result.risks) == (["worker"], {"recount": "failure"})


def test_a_formation_shows_that_it_always_runs(tmp_path: Path) -> None:
    formation = {"app.json": json.dumps({"formation": {"recount": {"quantity": 1}}})}
    assert list(initialised(tmp_path, PROCFILE | formation).app["processes"]) == ["worker", "recount"]


@pytest.mark.parametrize(
    ("script", "is_asked"),
    [
        ('if [ "$1" = serve ]; then node index.js; else exit 1; fi', True),
        ('for word in "$@"; do check $word; done\nnode index.js', True),
        ('if [ "$1" = serve ]; then node index.js; else exec "$@"; fi', False),
        ('exec sh -c "$1"', False),
    ],
)
def test_an_entry_point_that_only_reads_its_arguments(tmp_path: Path, script: str, is_asked: bool) -> None:
    image = {"Dockerfile": 'FROM node\nENTRYPOINT ["/start.sh"]', "start.sh": script, "Procfile": "worker: node w.js"}
    assert ("ENTRYPOINT" in initialised(tmp_path, image).risks) == is_asked


def test_an_image_for_development_gives_way_to_the_usual_one(tmp_path: Path) -> None:
    files = compose({"build": {"context": ".", "dockerfile": "Dockerfile.dev"}, "command": "bin/dev"})
    app = initialised(tmp_path, files | {"Dockerfile.dev": "FROM node"}).app
    assert (app["dockerfile"], app.get("command")) == ("Dockerfile", None)


def checked(command, **web):
    return compose({"healthcheck": {"test": command}, **web})


@pytest.mark.parametrize(
    ("files", "port"),
    [
        (checked(["CMD", "curl", "-f", "http://localhost:4000/up"]), 4000),
        (checked("wget -qO- 127.0.0.1:4000"), 4000),
        (checked("nc -z localhost 4000"), 4000),
        ({"compose.yaml": "services: {web: {image: a, healthcheck: {test: 'curl localhost:4000/up'}}}"}, 4000),
        ({"Dockerfile": "FROM a\nHEALTHCHECK CMD curl http://localhost:4000/up"}, 4000),
        (checked("curl http://localhost:4000/up", ports=["80:5000"]), 5000),
        (checked("curl http://localhost:4000/up") | {"Dockerfile": "FROM a\nEXPOSE 5000"}, 5000),
        (checked("pg_isready -h db:5432"), None),
    ],
)
def test_a_health_check_names_the_port_if_nothing_else_does(tmp_path, files, port):
    assert initialised(tmp_path, files).app.get("port") == port
