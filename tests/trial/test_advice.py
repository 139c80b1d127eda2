"""The spec accepts each line that `try` offers for a refused write, and no line publishes a file."""

import re

import pytest

from colonnade.spec import load
from colonnade.trial.facts.writes import Writes

HEAD = 'name = "shop"\ndomain = "a.example.com"\nservers.all.a = "203.0.113.2"\n[apps.web]\npath = "."\n'
PLACES = (
    "cache",
    "logs",
    "shop",
    "shop/static/css",
    "data",
    "a.json",
    "my files",
    "/var/cache/shop",
    "site-packages/a",
)


@pytest.mark.parametrize("start", ['wsgi = "shop:app"', 'image = "shop:1"'])
@pytest.mark.parametrize("folder", ['static = "shop/static"', 'uploads = "data/media"'])
def test_each_line_can_be_pasted(tmp_path, start, folder):
    def app_with(*lines):
        (tmp_path / "colonnade.toml").write_text(HEAD + "\n".join((start, *lines)))
        return load(tmp_path / "colonnade.toml").site.apps[0]

    writes, pasted = Writes(app_with(folder), "a worker", bool), []
    for place in PLACES:
        advice = writes.advice(f"{place}/file", place).text
        for line in re.findall(r'\w+ = (?:"[^"]*"|\[.*?\]|\{.*?\})', advice):
            uploads = app_with("" if "remove static" in advice else folder, line).uploads
            assert not (uploads and uploads.url)
            pasted.append(line)
    assert 'writable = ["shop/static/css"]' in pasted


def test_files_below_the_static_folder_may_be_uploads(tmp_path):
    (tmp_path / "colonnade.toml").write_text(f'{HEAD}wsgi = "shop:app"\nstatic = "shop/static"')
    writes = Writes(load(tmp_path / "colonnade.toml").site.apps[0], "a worker", bool)
    kept, _, temporary = writes.advice("shop/static/avatars/a.png", "shop/static/avatars").text.partition("; ")
    assert kept.startswith('uploads = "uploads"')
    assert temporary.startswith('if the files are temporary, add writable = ["shop/static/avatars"]')
