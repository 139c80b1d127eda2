"""A spec says what it assumes by lacking a key, and a guide that says otherwise makes that a question."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from colonnade.cli.init import init
from colonnade.components.nginx.options import NginxOptions
from tests.init.projects import NODE, compose, django, initialised, write

GUIDE = "# Shop\n\n## Deployment\n\n{}\n"


@pytest.mark.parametrize(
    ("claim", "files"),
    [
        ("keeps no files", compose({"volumes": ["files:/srv/uploads"]})),
        ("nothing runs in the background", NODE | {"Procfile": "worker: node work.js"}),
        ("nothing runs on a schedule", NODE | {"Procfile": "clock: node clock.js"}),
        ("needs no migration", NODE | {"Procfile": "release: node migrate.js"}),
        ("needs no setting for its address", django()),
        ("needs no key", compose({"environment": {"JWT_SECRET": "x"}})),
    ],
)
def test_it_is_assumed_only_without_the_key(tmp_path: Path, claim: str, files: dict[str, str]) -> None:
    assert claim in initialised(tmp_path / "without", NODE).text.partition("# assumed:")[2]
    assert claim not in initialised(tmp_path / "with", files).text


def test_the_report_and_json_have_what_the_spec_assumes(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    init(path := write(tmp_path, NODE), output="json")
    output = capsys.readouterr()
    claims = json.loads(output.out)["assumed"]
    assert f"the spec lists {len(claims)} assumptions" in output.err
    assert len(claims) == path.read_text().count("# assumed: ") > 0


@pytest.mark.parametrize(
    ("sentence", "words", "claim"),
    [
        ("Add a cron job that calls /tick.", "cron job", "nothing runs on a schedule"),
        ("Mails leave through a task queue.", "task queue", "nothing runs in the background"),
        ("Keep the data directory.", "data directory", "keeps no files"),
        ("Search needs Solr.", "solr", "only PostgreSQL"),
        ("Run only one instance.", "one instance", "no common memory"),
        ("```\nclient_max_body_size 1g;\n```", "client_max_body_size", "16 MB"),
        ("The first user becomes the owner.", "first user", "no stranger"),
    ],
)
def test_a_guide_makes_it_a_question(tmp_path: Path, sentence: str, words: str, claim: str) -> None:
    result = initialised(tmp_path, NODE | {"README.md": GUIDE.format(sentence)})
    assert result.risks[f'"{words}" in README.md:5'] == "failure"
    assert [line.split(":")[0] for line in result.text.splitlines() if claim in line] == ["# open"]


@pytest.mark.parametrize(
    ("file", "text", "place"),
    [
        ("README.md", "# Shop\n\nIt sells.\n\n## Development\n\nType.\n\n### In production\n\nWait.", "README.md:11"),
        ("docs/VPS.md", "Rent one.", "docs/VPS.md:1"),
        ("HOWTO.md", "# Self-hosting\nRent one.", "HOWTO.md:2"),
        ("docs/admin.rst", "Admin\n=====\n\nHello.\n\nDeployment\n~~~~~~~~~~\n\nRent one.", "docs/admin.rst:9"),
    ],
)
def test_a_guide_is_named_where_it_begins(tmp_path: Path, file: str, text: str, place: str) -> None:
    assert initialised(tmp_path, NODE | {file: text}).risks == {place: "review"}


@pytest.mark.parametrize(
    "text", ["# Self-hosted shop\n\nIt has cron jobs.", "## Development\n\n### Setup\n\nUse cron."]
)
def test_other_parts_are_no_guide(tmp_path: Path, text: str) -> None:
    assert initialised(tmp_path, NODE | {"README.md": text}).risks == {}


def test_the_projects_own_guide_on_the_web_is_named(tmp_path: Path) -> None:
    text = "[Install it](https://shop.example/docs#top), after you [install Node](https://node.example/get)."
    assert list(initialised(tmp_path / "shop", NODE | {"README.md": text}).risks) == ["https://shop.example/docs"]


@pytest.mark.parametrize(
    ("block", "asked"),
    [
        ("$ git clone shop\n$ sudo -u shop shopctl db upgrade  # once", ["`shopctl db upgrade`"]),
        ("shopctl user add --password hunter2", ["`shopctl user add`"]),
        ("$ ls\nusers.txt admin.txt", []),
        ("location / {\n  index index.html;\n}", []),
    ],
)
def test_a_command_of_any_program_is_asked(tmp_path: Path, block: str, asked: list[str]) -> None:
    result = initialised(tmp_path, NODE | {"README.md": GUIDE.format(f"```\n{block}\n```")})
    assert [name for name in result.risks if name[0] == "`"] == asked


def test_the_figures_are_those_of_the_site(tmp_path: Path) -> None:
    result = initialised(tmp_path, compose({"environment": {"SECRET_KEY": "x"}}))
    text, web = result.text, NginxOptions()
    assert f"below {web.max_body.removesuffix('m')} MB and {web.timeout:g} s" in text
    assert f"of {result.app['secret_key_length']} characters" in text
