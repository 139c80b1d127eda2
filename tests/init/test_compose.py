"""`init` makes a spec of a compose file or a Dockerfile, and `check` accepts it."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.cli.init import init
from colonnade.init.formats.dockerfile import container_port
from colonnade.model.app import App
from colonnade.spec import load

DOCKERFILE = """\
FROM node:22 AS build
EXPOSE 9999
RUN npm ci
FROM node:22-slim
RUN useradd rails && \\
    chown -R rails:rails log tmp
EXPOSE 3000/tcp
HEALTHCHECK CMD curl -f http://localhost:3000/up
"""
COMPOSE = """\
services:
  proxy: { image: "nginx:1.27", ports: ["80:80"] }
  db: { image: "postgres:17" }
  cache: { image: "valkey/valkey:8" }
  search: { image: "elasticsearch:9" }
  web: &web
    build: { context: ., target: live, args: { NODE_ENV: production } }
    command: ["node", "server.js"]
    ports: ["127.0.0.1:8080:4000"]
    environment:
      DATABASE_URL: postgres://shop:shop@db/shop
      QUEUE_URL: redis://cache
      REDIS_HOST: cache
      STRIPE_KEY: ${STRIPE_KEY}
      LOG_LEVEL: ${LOG_LEVEL:-info}
    volumes: ["photos:/app/photos", ".:/app"]
  queue: { <<: *web, command: node queue.js }
  scheduler: { <<: *web, command: node clock.js }
  migrations: { <<: *web, command: node migrate.js }
"""


def app_of(folder: Path) -> App:
    init(folder / "colonnade.toml")
    (app,) = load(folder / "colonnade.toml").site.apps
    return app


def test_a_dockerfile_alone(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    app = app_of(tmp_path)
    assert app.image
    assert app.image.dockerfile == "Dockerfile"
    assert (app.port, app.health) == (3000, "/up")
    assert "found Dockerfile: Dockerfile" in capsys.readouterr().err


def test_a_compose_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    (tmp_path / "compose.yaml").write_text(COMPOSE)
    app = app_of(tmp_path)
    assert app.image
    assert (app.image.target, app.image.build_args) == ("live", (("NODE_ENV", "production"),))
    assert (app.command, app.port, app.migrate, app.health) == ("node server.js", 4000, "node migrate.js", "/up")
    processes = {process.name: (process.command, process.once) for process in app.processes}
    assert processes == {"queue": ("node queue.js", False), "scheduler": ("node clock.js", True)}
    assert dict(app.env) == {"QUEUE_URL": "${REDIS_URL}", "REDIS_HOST": "${VALKEY_HOST}", "LOG_LEVEL": "info"}
    assert app.secrets == ("STRIPE_KEY",)
    assert app.uploads
    assert app.uploads.path == "/app/photos"
    assert "the site lacks the service search (compose.yaml)" in capsys.readouterr().err


def test_variables_of_an_env_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    (tmp_path / "app.env").write_text("# mail\nexport MAIL_FROM='a b' # us\nLEVEL=info # more\nAPI_TOKEN=x\nCOLOR=\n")
    service = "services: { web: { build: ., env_file: [app.env, lost.env], environment: { LEVEL: debug } } }\n"
    (tmp_path / "compose.yaml").write_text(service)
    app = app_of(tmp_path)
    assert dict(app.env) == {"MAIL_FROM": "a b", "LEVEL": "debug", "COLOR": ""}
    assert app.secrets == ("API_TOKEN",)
    assert "the variables in lost.env (compose.yaml) are not read" in capsys.readouterr().err


def test_variables_have_the_values_that_compose_gives_them(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """But for those of `.env`, which is private."""
    (tmp_path / ".env").write_text("TAG=7\nMAIL_URL=smtp://me:hidden@mail\n")
    lines = ("PAGE: /${AREA:-shop}/x", "MAIL: ${MAIL_URL}", "COLOR: ${COLOR}", "QUIET: true")
    keys = (
        "    image: ${REGISTRY:-ghcr.io}/acme/shop:${TAG}\n    ports: ['${PORT:-8000}:${PORT:-8000}']\n    volumes:\n"
    )
    environment = "".join(f"      {line}\n" for line in lines)
    (tmp_path / "compose.yaml").write_text(f"services:\n  web:\n{keys}    environment:\n{environment}")
    app = app_of(tmp_path)
    assert app.image
    assert (app.image.name, app.port) == ("ghcr.io/acme/shop:${TAG}", 8000)
    assert dict(app.env) == {"PAGE": "/shop/x", "QUIET": "true"}
    printed = capsys.readouterr().err
    assert "the site has no value for MAIL, COLOR." in printed
    assert "has a variable in its name" in printed


def test_a_database_is_never_the_app(tmp_path: Path) -> None:
    shop = "  shop: { image: shop, ports: ['80:8000'] }\n  assets: { build: ., image: assets }\n"
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    (tmp_path / "compose.yaml").write_text(
        f"services:\n  db: {{ image: 'mariadb:11', expose: [3306] }}\n{shop}  make: {{ build: ., image: shop }}\n"
    )
    assert app_of(tmp_path).port == 8000


def test_a_command_over_several_lines(tmp_path: Path) -> None:
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    (tmp_path / "compose.yaml").write_text(
        "services:\n  web:\n    build: .\n    command: >\n      node\n      server.js\n"
    )
    assert app_of(tmp_path).command == "node server.js"


def test_what_has_no_place_is_named(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    keys = "privileged: true, devices: [/dev/dri], cap_add: [NET_ADMIN], networks: [back], secrets: [key]"
    services = f"services:\n  web: {{ build: ., {keys} }}\n  db: {{ image: 'mysql:8' }}\n"
    (tmp_path / "compose.yaml").write_text(services)
    app_of(tmp_path)
    printed = capsys.readouterr().err
    for key in ("privileged", "devices", "cap_add", "secrets"):
        assert f"web.{key} is not supported" in printed
    assert "PostgreSQL replaces db" in printed


@pytest.mark.parametrize(
    ("stated", "port"),
    [
        ("80", 80),
        ("8080:80/tcp", 80),
        ("127.0.0.1:8080:4000", 4000),
        ("3000-3005", 3000),
        ("8000:${PORT}", None),
    ],
)
def test_the_port_inside(stated: str, port: int | None) -> None:
    assert container_port(stated) == port
