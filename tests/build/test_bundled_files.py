"""An app without `static` gives nginx the scripts and stylesheets of its bundler, and no other file."""

from pathlib import Path

import pytest

from colonnade.build.archive import Member
from colonnade.build.static_files import collect
from colonnade.model.app import App


def kept(*paths, **keys):
    members = collect(App("web", Path(), command="serve", **keys), Path(), [Member(path, b"x") for path in paths])
    return [member.name for member in members]


@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("app/.next/static/chunks/1rmq-uu35d.js", "-/_next/static/chunks/1rmq-uu35d.js"),
        ("build/client/_app/immutable/nodes/0.Bk_Z3x9a.js", "-/_app/immutable/nodes/0.Bk_Z3x9a.js"),
        (".output/public/_nuxt/DiwrgTda.js", "-/_nuxt/DiwrgTda.js"),
        ("app/dist/assets/Cart-Di-rgT_a.css", "-/assets/Cart-Di-rgT_a.css"),
        ("rails/public/assets/vendor/chart-5f2c8e01a3b4.js", "-/assets/vendor/chart-5f2c8e01a3b4.js"),
    ],
)
def test_a_bundlers_file_is_kept_under_its_url(path, name):
    assert (kept(path), kept(path, private=True)) == ([name], [])


def test_sources_server_code_and_packages_stay_private():
    assert not kept(
        "src/assets/config-DiwrgTda.js",
        "build/server/assets/server-DiwrgTda.js",
        ".next/server/chunks/1.js",
        ".next/static/chunks/1.js.map",
        "dist/assets/config.js",
        "public/assets/report-20260101.pdf",
        "node_modules/viewer/dist/assets/index-DiwrgTda.js",
    )
