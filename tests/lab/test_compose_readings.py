"""colonnade reads a compose file as Debian 13's compose does. It needs root to unpack that, and starts no machine."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest

from colonnade.init.formats.compose_file import read_compose
from colonnade.init.formats.interpolation import assignments
from colonnade.lab import apt_sources, host, image
from tests.init.projects import write

pytestmark = pytest.mark.lab

SCALARS = """
x-shared: &shared {A: base, B: base}
x-more: &more {B: more, C: more}
services:
  web:
    image: shop:1.10
    restart: no
    ports: [22:40, 3000, "127.0.0.1:80:81/tcp", {target: 82, published: 83}]
    environment:
      <<: [*shared, *more]
      A: own
      COUNTRY: NO
      MODE: on
      AT: 22:30
      OCTAL: 010
      VERSION: 1.10
      QUOTED: "1.10"
      SWITCH: True
      EMPTY: ""
      TEXT: >
        two
        lines
"""
VARIABLES = """
services:
  web:
    build: {context: sub, args: [TAG, "LEVEL=${LEVEL:-3}"]}
    ports: ["${PORT:-8000}:${PORT:-8001}"]
    environment:
      SIGNUP: ${SIGNUP-1}
      TAG:
      NESTED: ${X:-${Y:-z}}
      DOLLAR: $$HOME
      SET: ${TAG:+yes}${BLANK:-no}${BLANK-never}
"""
EXTENDS = """
include: [parts/mail.yaml]
services:
  web:
    extends: {file: parts/base.yaml, service: base}
    environment: [B=3]
    ports: ["81"]
    volumes: ["other:/data", ".:/app", {type: bind, source: ./conf, target: /conf, read_only: true}]
    depends_on: [mail]
  tool: {extends: web, profiles: [tools], depends_on: {web: {condition: service_completed_successfully}}}
volumes: {data: {}, other: {}}
"""
PROJECTS = {
    "scalars": {"compose.yaml": SCALARS},
    "variables": {"compose.yaml": VARIABLES, ".env": "SIGNUP=0\nTAG=7\nBLANK=\n"},
    "extends": {
        "compose.yaml": EXTENDS,
        "parts/mail.yaml": "services: {mail: {build: ., volumes: ['./spool:/spool:ro', /anonymous]}}",
        "parts/base.yaml": "services: {base: {build: .., environment: {A: 1, B: 2}, "
        "ports: [80], volumes: [data:/data]}}",
    },
}
FILE_OF_VARIABLES = """\
# comment
export A="x\\n\\"y\\" \\$z"
B='$one
two'
a.b=c # d
C: e
D = f#g
E=${C}-${NONE:-h}
F=
"""


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> str:
    if os.geteuid() != 0:
        pytest.skip("mmdebstrap needs root")
    root = tmp_path_factory.mktemp("debian")
    settings = apt_sources.host_settings("Acquire::http", "Acquire::https", *apt_sources.DATE_CHECKS)
    options = ("--quiet", "--variant=extract", "--include=docker-compose", *(f"--aptopt={line}" for line in settings))
    sources = apt_sources.image_sources(apt_sources.host_sources(), image.SUITE)
    subprocess.run(("mmdebstrap", *options, image.SUITE, root, *sources), env=host.environment(), check=True)
    return str(root / "usr/bin/docker-compose")


def expanded(program: str, folder: Path) -> dict[str, Any]:
    """The services with which compose would start containers."""
    command = (program, "--profile=*", "config", "--format=json")
    output = subprocess.check_output(command, cwd=folder, env={"PATH": os.defpath}, text=True)
    return json.loads(output.replace("$$", "$"))["services"]


@pytest.mark.parametrize("name", PROJECTS)
def test_both_readings_agree(program: str, tmp_path: Path, name: str) -> None:
    write(tmp_path, PROJECTS[name])
    options = ("--format=json", "--no-interpolate", "--no-normalize", "--no-consistency")
    command = (program, "--profile=*", f"--env-file={os.devnull}", "config", *options)
    (tmp_path / "resolved.yaml").write_bytes(subprocess.check_output(command, cwd=tmp_path, env={"PATH": os.defpath}))
    own = read_compose(tmp_path, tmp_path / "compose.yaml")
    assert own.services == read_compose(tmp_path, tmp_path / "resolved.yaml").services
    for service, stated in expanded(program, tmp_path).items():
        # What refers to a value of .env stays unresolved.
        private = {"SIGNUP": "${SIGNUP}", "TAG": "${TAG}"} if name == "variables" else {}
        assert own.services[service].get("environment", {}) == stated.get("environment", {}) | private


def test_a_file_of_variables(program: str, tmp_path: Path) -> None:
    write(tmp_path, {"compose.yaml": "services: {web: {image: a, env_file: a.env}}", "a.env": FILE_OF_VARIABLES})
    assert assignments(FILE_OF_VARIABLES) == expanded(program, tmp_path)["web"]["environment"]
