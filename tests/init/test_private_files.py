"""No value of a file that git ignores, or of `.env`, is in anything that `init` writes or prints."""

import json
import shutil
import subprocess

import pytest

from colonnade.cli.init import init
from tests.init.projects import FLASK, PYTHON_IMAGE, django, flask, initialised, write

MARK = "zq81mark"
VALUES = {
    **dict.fromkeys(("INVITE_CODE", "DEBUG", "DB_SSL", "DJANGO_SETTINGS_MODULE", "MAIL_PORT", "APP_ENV"), MARK),
    "ADMIN_URL": f"{MARK}/",
    "SITE_URL": f"https://{MARK}.example.org/{MARK}",
    "DATABASE_URL": f"postgresql+{MARK}://a:{MARK}@db/{MARK}?schema={MARK}",
    "STORE": f"postgres://a:b@db/c?schema={MARK}",
    "FILES": f"/{MARK}",
    "NOTES": f"sqlite:///{MARK}.db",
    "HOOK": f"http://localhost/{MARK}",
    "COLOUR": MARK,
}
VARIABLES = "".join(f"{name}={value}\n" for name, value in VALUES.items())
WEB = {"build": ".", "command": "gunicorn app:app", "volumes": ["files:/files"]}
FROM_DOTENV = {name: f"${{{name}}}" for name in VALUES}


def compose_file(web):
    return json.dumps({"services": {"web": WEB | web, "db": {"image": "postgres"}}})


PROJECTS = {
    "prod.env": {"prod.env": VARIABLES, "compose.yaml": compose_file({"env_file": "prod.env"})},
    "envs/": {"envs/web": VARIABLES, "compose.yaml": compose_file({"env_file": "envs/web"})},
    "first.env": {
        "first.env": VARIABLES,
        "fly.env": "COLOUR=red",
        "compose.yaml": compose_file({"env_file": ["fly.env", "first.env"]}),
    },
    "# env_file": {".env": VARIABLES, "compose.yaml": compose_file({"env_file": ".env"})},
    "# references": {
        ".env": VARIABLES,
        "compose.yaml": compose_file({"environment": FROM_DOTENV, "command": "serve ${COLOUR}"}),
    },
    "compose.yaml": {"compose.yaml": compose_file({"environment": VALUES})},
    "part.yaml": {"compose.yaml": "include: [part.yaml]", "part.yaml": compose_file({"environment": VALUES})},
    "app.json": {"Procfile": "web: gunicorn app:app", "app.json": json.dumps({"env": VALUES})},
    "Procfile": {"Procfile": f"web: COLOUR={MARK} gunicorn app:app\nworker: python work.py {MARK}"},
    ".profile": {"Procfile": "web: gunicorn app:app", ".profile": f"export COLOUR={MARK}"},
    "*.sh": {"Procfile": "web: bash run.sh", "run.sh": f"flask seed {MARK}\ngunicorn app:app"},
    "fly.toml": {"fly.toml": f'env.COLOUR = "{MARK}"'},
    "deploy.yml": {"config/deploy.yml": f"env: {{COLOUR: {MARK}}}"},
    "supervisord.conf": {"supervisord.conf": f"[program:mail]\ncommand=python mail.py {MARK}"},
    "config.py": {"config.py": f"import os\nos.getenv('STORE', 'postgres://localhost/a?schema={MARK}')"},
    ".env.example": {".env.example": f"APP_URL=postgres://localhost/a?schema={MARK}", "links.py": "read('APP_URL')"},
}
"""By the line of .gitignore."""
APPS = {"Flask": flask("flask\ngunicorn", f"{FLASK}os.getenv('SITE_URL')"), "Django": django(), "image": {}}


def written_and_printed(folder, files, capsys, *, in_git):
    path = write(folder, files)
    if in_git:
        subprocess.run(["git", "init", "-q", folder], check=True)
    before = set(folder.rglob("*"))
    init(path, output="json")
    new = [file.read_text() for file in set(folder.rglob("*")) - before]
    return "\n".join((*new, *capsys.readouterr()))


@pytest.mark.parametrize("app", APPS)
@pytest.mark.parametrize("rule", PROJECTS)
def test_the_mark_appears_nowhere(tmp_path, capsys, rule, app):
    has_image = app == "image" or "compose.yaml" in PROJECTS[rule]
    files = APPS[app] | (PYTHON_IMAGE if has_image else {}) | PROJECTS[rule] | {".gitignore": rule}
    in_git = app == "Django" and bool(shutil.which("git"))
    assert MARK not in written_and_printed(tmp_path, files, capsys, in_git=in_git)


@pytest.mark.parametrize(
    "rule", [rule for rule in PROJECTS if rule not in ("supervisord.conf", ".profile", "# env_file", "# references")]
)
def test_the_mark_appears_if_git_does_not_ignore_the_file(tmp_path, capsys, rule):
    files = APPS["Flask"] | (PYTHON_IMAGE if "compose.yaml" in PROJECTS[rule] else {}) | PROJECTS[rule]
    assert MARK in written_and_printed(tmp_path, files, capsys, in_git=False)


def test_private_variables_become_secrets_or_values_of_the_site(tmp_path):
    variables = "INVITE_CODE=7731\nSTORE=postgres://a:b@db/c\nSTATS_DB_HOST=stats.post.test\nDEBUG=1\nEMPTY=\n"
    files = APPS["Flask"] | PYTHON_IMAGE | PROJECTS["prod.env"] | {"prod.env": variables, ".gitignore": "*.env"}
    result = initialised(tmp_path, files)
    assert result.app["secrets"] == ["INVITE_CODE", "STATS_DB_HOST"]
    assert result.app["env"] == {"STORE": "${DATABASE_URL}", "DEBUG": "0"}
    assert any(note.endswith("colonnade secrets import prod.env") for note in result.notes)


def test_a_hidden_file_is_listed(tmp_path):
    result = initialised(tmp_path, APPS["Flask"] | PROJECTS["fly.toml"] | {".gitignore": "fly.toml"})
    assert result.reason("fly.toml").startswith("git ignores it")


def test_a_link_does_not_make_a_file_public(tmp_path, capsys):
    (tmp_path / "prod.env").symlink_to(".env")
    files = PYTHON_IMAGE | {".env": VARIABLES, "compose.yaml": PROJECTS["prod.env"]["compose.yaml"]}
    assert MARK not in written_and_printed(tmp_path, files, capsys, in_git=False)


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_git_decides_in_a_repository(tmp_path):
    def git(*words):
        subprocess.run(["git", *words], cwd=tmp_path, check=True, capture_output=True)

    files = PYTHON_IMAGE | {"shared.env": "A=1", "mine.env": "B=2", ".gitignore": "shared.env"}
    write(tmp_path, files)
    git("init")
    git("add", "--force", "shared.env")
    write(tmp_path, {".git/info/exclude": "mine.env"})
    app = initialised(tmp_path, {"compose.yaml": compose_file({"env_file": ["shared.env", "mine.env"]})}).app
    assert (app["env"], app["secrets"]) == ({"A": "1"}, ["B"])


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_a_project_in_an_ignored_folder_of_another_repository_is_read(tmp_path):
    write(tmp_path, {".gitignore": "*"})
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    assert initialised(tmp_path / "projects/shop", APPS["Flask"]).app["wsgi"] == "app:app"
