"""`init` asks five questions at most, each with a line to paste, on one screen. No lost data goes unasked."""

import inspect
import re
import sys

import pytest

from colonnade.cli.init import init
from colonnade.errors import UserError
from colonnade.init import questions
from colonnade.init.questions import Question, Risk
from colonnade.init.stacks.node_frameworks import ACTIONS_SECRET
from colonnade.spec import load
from colonnade.spec.checks.unanswered import refuse_unanswered
from tests.init.projects import NODE, compose, django, initialised, write
from tests.sites import ROOT

VOLUMES = [f"v{number}:/srv/exports{number}" for number in range(30)]
FAILURES = {"SEARCH": "http://index:9200", "SENDER": "a@example.org", "SEARCH_KEY": "http://index/key"}
WEB = {"environment": FAILURES, "env_file": "lost.env", "privileged": True, "devices": [], "cap_add": []}
SERVICES = {"index": {"image": "solr"}, "mute": {"build": "."}}
MANY = compose(WEB, **SERVICES) | {"crontab": ""}
DANGEROUS = compose(
    {**WEB, "volumes": [*VOLUMES, "db:/srv/db"], "environment": {**FAILURES, "DISABLE_AUTH": "true"}},
    fill={"build": ".", "command": "npm run seed"},
    wipe={"build": ".", "command": f"npm run wipe {'--all ' * 9}"},
    **SERVICES,
) | {"Dockerfile": "FROM a\nENV ADMIN_PASSWORD=admin\nCMD a"}


def printed(folder, files, capsys, monkeypatch, servers=None):
    monkeypatch.chdir(write(folder, files).parent)
    init(servers=servers)
    return capsys.readouterr().err.splitlines()


@pytest.mark.parametrize(("files", "count"), [(NODE, 0), (MANY, 5), (DANGEROUS, 5)], ids=["plain", "many", "dangerous"])
def test_the_output_fits_a_screen(tmp_path, capsys, monkeypatch, files, count):
    listing = tmp_path / "servers"
    listing.write_text("a 10.0.0.11\n" + "".join(f"gone{number}\n" for number in range(30)))
    lines = printed(tmp_path, files, capsys, monkeypatch, listing)
    assert sum(-(-len(line) // 100) for line in lines) <= 24
    assert lines[-1] == "next: colonnade try"
    asked = [index for index, line in enumerate(lines) if re.match(r"\d+\. ", line)]
    assert len(asked) == count
    assert all(re.match(r" +\w+ = ", lines[index + 1]) for index in asked)
    assert "".join((*lines, (tmp_path / "colonnade.toml").read_text())).count("skipped") == 30


def test_a_sixth_question_is_named_and_is_in_the_spec(tmp_path, capsys):
    result = initialised(tmp_path, MANY)
    assert (result.text.count("# open:"), result.state("crontab")) == (6, "open")
    assert "# open: the site does not run the jobs of crontab" in result.text
    assert "\nmore questions in colonnade.toml: crontab\n" in capsys.readouterr().err


def test_every_dangerous_entry_blocks_also_after_the_fifth_question(tmp_path, capsys):
    result = initialised(tmp_path, DANGEROUS)
    names = [volume.partition(":")[2] for volume in VOLUMES]
    names += ["/srv/db", "fill", "wipe", "DISABLE_AUTH", "ADMIN_PASSWORD"]
    dangerous = {name: risk for name, risk in result.risks.items() if risk not in ("failure", "review")}
    assert sorted(dangerous) == sorted(names)
    assert list(dict.fromkeys(dangerous.values())) == ["data loss", "destructive", "exposure"]
    assert "35 UNANSWERED lines (1 not shown)" in capsys.readouterr().err
    with pytest.raises(UserError) as caught:
        refuse_unanswered(tmp_path / "colonnade.toml")
    assert all(f" {name} (" in f"{caught.value}{caught.value.detail}" for name in names)


def test_a_terminal_is_asked_five_times_and_the_rest_blocks(tmp_path, monkeypatch):
    prompts = []
    for stream in (sys.stdin, sys.stderr):
        monkeypatch.setattr(stream, "isatty", lambda: True)
    monkeypatch.setattr("typer.confirm", lambda text, **_: prompts.append(text) or True)
    init(path := write(tmp_path, compose({"volumes": ["u:/srv/uploads", *VOLUMES]})))
    assert len(prompts) == 5
    assert prompts[0] == "files in /srv/exports0 (compose.yaml) are lost. Can the app do without them?"
    assert path.read_text().count("# UNANSWERED:") == 25


def test_a_line_of_an_earlier_release_still_blocks(tmp_path):
    line = "# UNANSWERED: volume /data (compose.yaml): the spec has no uploads, so files here are lost.\n"
    (path := tmp_path / "colonnade.toml").write_text(initialised(tmp_path, NODE).text + line)
    with pytest.raises(UserError, match="unanswered: volume /data"):
        refuse_unanswered(path)


def test_prose_and_foreign_code_give_no_question(tmp_path):
    guide = "# Deployment\nAdd a cron job, set SMTP_HOST, `apt install vips`, and run `docker run -v a:/b shop`."
    files = {"README.md": guide, "hub.go": 'var lock sync.Mutex\nos.Getenv("HUB_SECRET")\nos.WriteFile(a)'}
    assert initialised(tmp_path, NODE | files).risks == {}


ARGUMENTS = {
    **{"host": "shop.example.org", "version": "3.10", "needed": "`uv`"},
    **dict.fromkeys(("command", "step", "value", "declared"), 'say "hi"'),
    **{"folder": "files", "url": "/files/", "variable": "COLOUR", "key": "processes.work", "secrets": ["OTHER"]},
    "secret": ACTIONS_SECRET,
    **{"is_folder": True, "risk": Risk.FAILURE, "module": "a.b"},
}
QUESTIONS = {name: value for name, value in vars(questions).items() if isinstance(value, Question)} | {
    name: function(**{parameter: ARGUMENTS[parameter] for parameter in inspect.signature(function).parameters})
    for name, function in inspect.getmembers(questions, inspect.isfunction)
    if function.__annotations__.get("return") == "Question" and name[0] != "_"
}
QUESTIONS["factory"] = questions.factory("wsgi")
QUESTIONS["job"] = questions.not_started("jobs.clock", "tick")


@pytest.mark.parametrize("question", QUESTIONS.values(), ids=QUESTIONS)
def test_the_line_can_be_pasted_where_the_question_says(tmp_path, question):
    assert "{name}" in question.text and question.text.count("? ") == 1
    table = re.search(r"\[[\w.]+\]$", question.text)
    if question in (questions.CACHE_IN_WORKER, QUESTIONS["make_secret"]):
        # A test on machines runs the recipe's lines.
        assert question.line in (ROOT / questions.NEXT_RECIPE).read_text().splitlines()
        return
    if question is questions.CONFIG_VARS:
        assert question.line in (ROOT / "docs/environment-variables.md").read_text().splitlines()
        return
    if question is questions.OTHER_ADAPTER:
        kit = {"package.json": '{"scripts": {"build": "vite build"}, "dependencies": {"@sveltejs/kit": "2"}}'}
        assert initialised(tmp_path, kit | {"svelte.config.js": question.line}).risks == {}
        return
    if not table:
        compile(question.line, "settings.py", "exec")
        return
    image = "" if question.line.startswith(("image ", "dockerfile ", "wsgi ")) else 'dockerfile = "Dockerfile"\n'
    image = 'wsgi = "app:app"\n' if question.line.startswith(("packages ", "build ")) else image
    head = 'name = "shop"\ndomain = "a.example.com"\n[servers]\nall = { a = "203.0.113.2" }\n[apps.web]\npath = "."\n'
    header = "" if table[0] == "[apps.web]" else f"{table[0]}\n"
    line = (
        question.line.replace("IMAGE:TAG", "shop:1")
        .replace("PORT/", "9200/")
        .replace('packages = ["NAME', 'packages = ["jq')
    )
    assert load(write(tmp_path, NODE | {"colonnade.toml": f"{head}{image}{header}{line}\n"})).site.apps


def test_the_spec_of_a_usual_django_project_fits_a_screen(tmp_path, capsys):
    settings = """SECRET_KEY, MAIL_KEY = os.environ["SECRET_KEY"], os.environ["MAIL_KEY"]
MEDIA_ROOT, MEDIA_URL = TOP / "media", "/media/"
CELERY_BROKER_URL = os.getenv("CELERY_BROKER_URL")
"""
    files = django(settings, "urlpatterns = [path('admin/', admin.site.urls)]") | {
        "Procfile": "web: gunicorn wiki.wsgi\nworker: celery -A wiki worker\nrelease: python manage.py migrate",
        "requirements.txt": "django\ncelery\npsycopg",
    }
    result = initialised(tmp_path, files)
    assert len(result.text.splitlines()) <= 25 and "vip" not in result.spec
    printed = capsys.readouterr().err
    assert re.search(r"(?m)^read Procfile: \d+ declarations used, 1 open, 1 left out", printed)
    assert re.search(r"(?m)^1\. .*config vars.*\n +heroku config --json \| colonnade secrets import -$", printed)
