"""What a project names and the spec lacks is asked, whatever it is called. So is a value without evidence."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from colonnade.cli.init import init
from tests.init.projects import FLASK, NODE, compose, django, initialised, write

Files = dict[str, str]
APP = {"app.py": FLASK}
FACTORY = {"shop.py": "def Flask(name): return name\ndef create(mode, *, size):\n    return Flask((mode, size))\n"}


@pytest.mark.parametrize("app", [NODE, APP, django()], ids=["image", "Flask", "Django"])
@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("README.md", "docker run -e OKAPI=1 shop"),
        ("README.md", "| `OKAPI` | its stripes |"),
        ("site/docs/hosting/all.mdx", "    environment:\n      OKAPI: 1"),
        ("server/.env.sample", "# OKAPI=1"),
        (".env", "OKAPI=1"),
        ("deploy/compose.large.yaml", "    - OKAPI=1"),
        ("lib/zoo.ts", "process.env.OKAPI"),
        ("lib/zoo.rb", "ENV['OKAPI']"),
        ("lib/zoo.go", 'Okapi string `env:"OKAPI"`'),
        ("lib/zoo.ex", 'System.get_env("OKAPI")'),
        ("lib/zoo.rs", 'env::var("OKAPI")'),
        ("lib/zoo.php", "env('OKAPI', 1)"),
        ("lib/zoo.py", "from_env('OKAPI')"),
    ],
)
def test_a_variable_of_any_name(tmp_path: Path, app: Files, file: str, text: str) -> None:
    result = initialised(tmp_path, app | {file: text})
    assert result.risks["OKAPI"] == "review"
    assert f"variable OKAPI ({file})" in result.text


@pytest.mark.parametrize(
    ("name", "asked", "not_asked"),
    [
        ("A_B", NODE | {"README.md": "## Setup\nA_B"}, NODE | {"README.md": "Shop\n## Development\nA_B"}),
        ("A_B", compose() | {"README.md": "A_B"}, compose({"environment": ["A_B=1"]}) | {"README.md": "A_B"}),
        ("/zoo", APP | {"INSTALL.md": "-v a:/b -v ./zoo:/zoo"}, APP | {"INSTALL.md": "- app://zoo"}),
        ("lib/zoo.go", NODE | {"lib/zoo.go": "os.WriteFile(a)"}, NODE | {"lib/zoo.go": "os.ReadFile(a)"}),
        ("/zoo", {"Dockerfile": "FROM a\nRUN mkdir -p /zoo"}, {"Dockerfile": "FROM a\nRUN mkdir /zoo\nCOPY . /zoo"}),
        ("conf/config.example.yml", NODE | {"conf/config.example.yml": ""}, NODE),
        ("`zoo feed`", NODE | {"README.md": "*/5 * * * * zoo feed"}, NODE | {"README.md": "zoo feed"}),
        ("`zoo open`", NODE | {"README.md": "docker compose exec -u a web zoo open"}, NODE),
        (
            "`start`",
            NODE | {"README.md": "  command: start"},
            compose({"command": "start"}) | {"README.md": "  command: start"},
        ),
        ("`manage.py feed`", django() | {"README.md": "manage.py feed"}, django() | {"README.md": "manage.py migrate"}),
        ("solr", NODE | {"README.md": "  image: solr:9"}, NODE | {"README.md": "  image: redis:8"}),
        ("vips", APP | {"README.md": "apt install vips"}, NODE | {"README.md": "apt install vips"}),
        (
            "`ffmpeg`",
            APP | {"Dockerfile": "FROM python\nCOPY --from=a /bin/ffmpeg /bin/"},
            APP | {"Dockerfile": "FROM python\nCOPY --from=a /venv /venv"},
        ),
        ("`flutter build`", APP | {"Dockerfile": "FROM python\nRUN flutter build web"}, APP),
        (
            "`zoo warm`",
            {"Dockerfile": "FROM a\nCMD npm start", "package.json": '{"scripts": {"start": "zoo warm && zoo"}}'},
            {"Dockerfile": "FROM a\nCMD npm start", "package.json": '{"scripts": {"dev": "zoo warm && zoo"}}'},
        ),
        (
            "`zoo link`",
            {"Dockerfile": "FROM a\nCOPY entrypoint.d/ /etc/entrypoint.d/", "entrypoint.d/a.sh": "zoo link\nzoo key"},
            {"Dockerfile": "FROM a\nCMD zoo", "entrypoint.d/a.sh": "zoo link\nzoo key"},
        ),
        ("start of the image", {"Dockerfile": "FROM a"}, NODE),
        ("migrate", NODE | {"Procfile": "release: mix ecto.migrate"}, APP | {"Procfile": "release: flask db upgrade"}),
        ("processes.job", APP | {"Procfile": "job: python a.py"}, APP | {"Procfile": "job: python a.py", "a.py": ""}),
        ("wsgi", APP | {"Procfile": "web: gunicorn live:app"}, APP | {"Procfile": "web: gunicorn -b a:80 app:app"}),
        ("env.ZOO_DB_PORT", NODE | {".env.example": "ZOO_DB_PORT=1"}, NODE | {".env.example": "APP_DB_PORT=1"}),
        ("APP_ENV", compose({"environment": ["APP_ENV=review"]}), compose({"environment": ["APP_ENV=prod"]})),
    ],
)
def test_only_what_the_spec_lacks_is_asked(tmp_path: Path, name: str, asked: Files, not_asked: Files) -> None:
    assert name in initialised(tmp_path / "a", asked).risks
    assert name not in initialised(tmp_path / "b", not_asked).risks


@pytest.mark.parametrize("app", [NODE, APP, django(urls="path('admin/', admin.site.urls)")])
def test_a_plain_project_has_no_question(tmp_path: Path, app: Files) -> None:
    assert initialised(tmp_path, app | {"README.md": "# Shop\nSet `DATABASE_URL`, then `npm run dev`."}).risks == {}


def test_a_name_only_ranks_its_question(tmp_path: Path) -> None:
    guide = "A_COLOUR\nA_SALT\nS3_SECRET\nA_SIZE is required.\nA_SHAPE is required if you draw."
    risks = initialised(tmp_path, NODE | {"README.md": guide}).risks
    assert [name for name in risks if risks[name] == "failure"] == ["A_SIZE", "A_SALT"]
    assert len(risks) == 5


def test_equal_questions_are_one_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    names = [f"A_{number}" for number in range(10)]
    init(path := write(tmp_path, NODE | {"README.md": " ".join(names)}))
    (line,) = (line for line in capsys.readouterr().err.splitlines() if line.startswith("question"))
    assert "A_7 (README.md) and 2 more in the spec: " in line
    assert f"# open: each of {', '.join(names)} (README.md): " in path.read_text()


def test_no_question_shows_a_password(tmp_path: Path) -> None:
    script = "zoo login --password hush\nzoo load postgres://a:hush@b\nzoo set KEY=hush\nmysql -phush"
    result = initialised(tmp_path, {"Dockerfile": "FROM a\nCMD ./go.sh", "go.sh": script, ".env": "A_KEY=HUSH_HUSH"})
    assert {"`zoo login`", "`zoo load`", "`zoo set`", "`mysql`", "A_KEY"} <= set(result.risks)
    assert "hush" not in result.text.lower()


@pytest.mark.parametrize(
    ("stated", "value"),
    [("zoo.test", "${DOMAIN}"), ("http://localhost:80/api", "https://${DOMAIN}/api"), ("/zoo", "/zoo")],
)
def test_the_address_keeps_the_form_of_the_projects(tmp_path: Path, stated: str, value: str) -> None:
    assert initialised(tmp_path, compose({"environment": {"BASE_URL": stated}})).app["env"] == {"BASE_URL": value}


def test_media_is_where_a_sum_of_texts_puts_it(tmp_path: Path) -> None:
    files = django("MEDIA_ROOT = BASE + '/films/'\nUPLOAD_DIR = 'parts/'")
    assert initialised(tmp_path, files).app["uploads"] == {"path": "films"}


def test_a_factory_is_called_as_the_project_calls_it(tmp_path: Path) -> None:
    result = initialised(tmp_path, FACTORY | {"Procfile": "web: gunicorn \"shop:create('live', size=2)\""})
    assert (result.app["wsgi"], result.risks) == ("colonnade_app:app", {})
    program = (sys.executable, "-c", "from colonnade_app import app; print(app)")
    assert subprocess.check_output(program, cwd=tmp_path, text=True) == "('live', 2)\n"


def test_the_arguments_of_a_factory_are_asked(tmp_path: Path) -> None:
    assert initialised(tmp_path, FACTORY).risks == {"create()": "failure"}
    assert "app = create(mode=..., size=...)" in (tmp_path / "colonnade_app.py").read_text()
