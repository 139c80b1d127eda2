"""`try` writes the lines that it advises: merged, among the spec's comments, and never a risky line unasked."""

import asyncio
import os
import pty
import sys
import tomllib
from functools import partial

import pytest

from colonnade.cli.output.trial import summary
from colonnade.cli.trial_offers import advice_of_check, decide
from colonnade.errors import UserError
from colonnade.spec import load
from colonnade.trial.cures import Offer, with_offer
from colonnade.trial.facts.errors import failed_round
from colonnade.trial.facts.fact import EGRESS, Cure, Fact, line_advice
from colonnade.trial.facts.writes import Writes
from colonnade.trial.report import Report
from colonnade.trial.settings import served_target
from colonnade.trial.spec_writer import SpecWriter

HEAD = 'name = "shop"\ndomain = "a.example.com"\nservers.all.a = "203.0.113.2"\n'
SPEC = f"""{HEAD}
[apps.web]  # the shop
path = "."
wsgi = "shop:app"  # from Procfile
packages = [
  "jq",  # for exports
]
static = "assets"  # from the source

[apps.web.env]
COLOUR = "red"

# left out: port 80
"""
SAFE = (Cure("packages", ("jq", "git")), Cure("python", "3.12"), Cure("database.extensions", ("vector",)))
RISKY = (Cure("writable", ("cache",)), Cure("uploads", "media"), Cure(EGRESS, ("587/tcp",)), Cure("static", "public"))
RISKY += (Cure("host", ("a.example.com", "*.a.example.com")), Cure("max_body", "200M"))


def offer_of(cure):
    return Offer("web", cure, frozenset({cure.line}))


@pytest.fixture
def spec(tmp_path):
    (tmp_path / "colonnade.toml").write_text(SPEC)
    return load(tmp_path / "colonnade.toml")


def write(spec, offers, *, fix=False, keys=()):
    writer = SpecWriter(partial(decide, fix=fix, accepted_keys=keys, can_ask=False), advice_of_check, print)
    asyncio.run(writer.write(spec, offers))
    return writer


LAYOUTS = {
    "table": SPEC,
    "dotted": f'{HEAD}apps.web.path = "."  # here\napps.web.wsgi = "shop:app"\n',
    "inline": f'{HEAD}[apps]\nweb = {{ path = ".", wsgi = "shop:app", packages = [] }}  # all\n[firewall]\n',
    "with database": f'{SPEC}[apps.web.database]\npool = "session"',
}


@pytest.mark.parametrize("text", LAYOUTS.values(), ids=LAYOUTS)
@pytest.mark.parametrize("cure", [*SAFE, *RISKY], ids=lambda cure: cure.key)
def test_the_value_arrives_and_each_comment_stays(text, cure):
    edited = with_offer(text, offer_of(cure))
    value = tomllib.loads(edited)
    for key in offer_of(cure).keys:
        value = value[key]
    assert value == (list(cure.value) if isinstance(cure.value, tuple) else cure.value)
    assert all(f"#{line.partition('#')[2]}" in edited for line in text.splitlines() if "#" in line)


@pytest.mark.parametrize(
    ("options", "written"),
    [({}, ()), ({"fix": True}, SAFE), ({"keys": ["egress"]}, RISKY[2:3])],
    ids=["no option", "--fix", "--accept"],
)
def test_an_option_writes_only_what_it_names(spec, options, written):
    writer = write(spec, map(offer_of, (*SAFE, *RISKY)), **options)
    assert writer.written == [offer_of(cure).text for cure in written]
    assert (spec.path.read_text() == SPEC) == (not written)


def refused_writes(spec, *places):
    printed = []
    report = Report(lambda entry, _: printed.append(entry.fact.fix))
    writes = Writes(spec.site.apps[0], "a worker", bool)
    for place in places:
        report.add("web", "worker", Fact("write", place, "refused").advised(writes.advice(f"{place}/a", place)))
    return report, printed


def test_the_advice_for_several_folders_is_one_line(spec):
    report, printed = refused_writes(spec, "cache", "assets/css", "sessions")
    line = 'writable = ["cache", "assets/css", "sessions"]'
    assert printed[-1].endswith(line)
    assert f"--accept writable writes {line}, no static, no static_url in [apps.web]" in summary(report, "log")
    write(spec, report.offers, keys=["writable"])
    app = load(spec.path).site.apps[0]
    assert (app.writable, app.static, app.uploads) == (("cache", "assets/css", "sessions"), None, None)


def test_a_folder_that_becomes_the_uploads_does_not_become_writable(spec):
    write(spec, refused_writes(spec, "media", "cache")[0].offers, keys=["uploads", "writable"])
    app = load(spec.path).site.apps[0]
    assert (app.uploads.path, app.writable) == ("media", ("cache",))


def test_a_line_is_offered_once(spec):
    asked = []

    async def decline(offer):
        asked.append(offer.text)
        return False

    writer = SpecWriter(decline, advice_of_check, print)
    for _ in range(2):
        assert not asyncio.run(writer.write(spec, [offer_of(Cure("port", 3000))]))
    assert asked == ["port = 3000 in [apps.web]"]


def test_a_line_that_the_spec_refuses_is_not_written(spec, capsys):
    writer = write(spec, map(offer_of, (Cure("packages", ("no name",)), Cure("python", "3.12"))), fix=True)
    assert writer.written == ['python = "3.12" in [apps.web]']
    assert "is not written, since the spec would be invalid" in capsys.readouterr().out


def test_a_value_of_the_labs_file_does_not_reach_the_spec(spec):
    spec.path.with_name("colonnade.lab.toml").write_text('[apps.web]\nmigrate = "load samples"')
    assert not write(spec, [offer_of(Cure("migrate", "mkdir -p a && load samples"))], fix=True).written


def test_the_lines_of_check_are_offered(spec):
    spec.path.write_text(SPEC.replace('COLOUR = "red"', 'MAIL_PORT = "2525"'))
    spec.path.with_name("shop.py").write_text('UPLOAD_FOLDER = "files"')
    spec.path.with_name("pyproject.toml").write_text('[project]\nrequires-python = "<3.13"')
    lines = [offer.cure.line for offer in advice_of_check(load(spec.path))]
    assert lines == ['uploads = "files"', 'egress = ["465/tcp", "587/tcp", "2525/tcp"]', 'python = "3.12"']


def test_the_python_that_a_failed_build_advises_is_a_cure(spec):
    error = UserError(f"{spec.path.parent}/requirements.txt", "no wheel", 'set python = "3.12" in the app\'s table')
    app, fact = failed_round(spec.site.apps, error)
    assert (app, fact.cures) == ("web", (Cure("python", "3.12"),))


def test_a_fact_replaces_its_note_and_a_withdrawn_fact_is_gone():
    report = Report(lambda *_: None)
    note = Fact("missing-program", "git", "no git")
    report.add("web", "worker", note)
    report.add("web", "worker", note.advised(line_advice(Cure("packages", ("git",)))))
    assert len(report.open) == 1
    report.withdraw("web", "missing-program", "git")
    assert "git" not in summary(report, "log")


@pytest.mark.parametrize(("answer", "is_yes"), [(b"y\n", True), (b"\n", False)])
def test_a_terminal_is_asked_and_what_was_typed_earlier_is_no_answer(monkeypatch, capsys, answer, is_yes):
    keyboard, terminal = pty.openpty()

    async def converse():
        os.write(keyboard, b"y\n")
        # The echo shows that the terminal has the line.
        os.read(keyboard, 10)
        deciding = asyncio.create_task(decide(offer_of(RISKY[0]), fix=True, accepted_keys=(), can_ask=True))
        await asyncio.sleep(0)
        os.write(keyboard, answer)
        return await deciding

    with os.fdopen(terminal) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)
        assert asyncio.run(converse()) == is_yes
    os.close(keyboard)
    assert "loses them at its next start. [y/N]" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("command", "target"),
    [
        ("gunicorn -b localhost:$PORT -c python:conf shop.wsgi:app --max-requests 9", "shop.wsgi:app"),
        ("env A=b:c gunicorn --bind unix:a.sock 'shop:create()'", "shop:create()"),
        ("uvicorn --factory shop:create", "shop:create()"),
        ("/usr/bin/python3 /usr/local/bin/gunicorn --workers 2 shop.wsgi", "shop.wsgi:application"),
        ("granian --interface wsgi shop:app", "shop:app"),
        ("node server.js", ""),
    ],
)
def test_the_application_whose_settings_are_checked(command, target):
    assert served_target(command) == target
