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
        ("build/client/_app/immutable/nodes/0.Bk_Z3x9a.js", "-/0.Bk_Z3x9a.js"),
        (".output/public/_nuxt/DiwrgTda.js", "-/_nuxt/DiwrgTda.js"),
        ("app/dist/assets/Cart-Di-rgT_a.css", "-/Cart-Di-rgT_a.css"),
        ("rails/public/assets/vendor/chart-5f2c8e01a3b4.js", "-/chart-5f2c8e01a3b4.js"),
        ("app/dist/assets/index-dqwrgtda.js", "-/assets/index-dqwrgtda.js"),
        ("build/static/js/787.5f2c8e01.chunk.js", "-/787.5f2c8e01.chunk.js"),
        ("usr/src/app/dist/js/about.5f2c8e01.js", "-/about.5f2c8e01.js"),
        ("dist/shop/browser/chunk-QXKZBWEA.js", "-/chunk-QXKZBWEA.js"),
        ("server/public/5f2c8e01a3b45f2c8e01.js", "-/5f2c8e01a3b45f2c8e01.js"),
    ],
)
def test_a_bundlers_file_is_kept_under_its_url(path, name):
    assert (kept(path), kept(path, private=True)) == ([name], [])


@pytest.mark.parametrize("neighbour", ["index.html", "site.css", "assets-manifest.json"])
def test_any_folder_with_files_of_pages_is_for_browsers(neighbour):
    assert kept("out/main.5f2c8e01.js", f"out/{neighbour}") == ["-/main.5f2c8e01.js"]


@pytest.mark.parametrize(("other", "names"), [(b"x", ["-/date-UserList.js"]), (b"y", [])])
def test_a_name_that_different_files_have_is_left_to_the_app(other, names):
    tree = [Member("public/a/date-UserList.js", b"x"), Member("public/b/date-UserList.js", other)]
    assert [member.name for member in collect(App("web", Path(), command="serve"), Path(), tree)] == names


def test_sources_server_code_and_packages_stay_private():
    assert not kept(
        "src/assets/config-DiwrgTda.js",
        "build/server/assets/server-DiwrgTda.js",
        "build/server/assets/site-DiwrgTda.css",
        "dist/chunk-QXKZBWEA.js",
        "public/js/UserList.js",
        "public/js/report-v2-final.js",
        ".next/server/chunks/1.js",
        ".next/static/chunks/1.js.map",
        "dist/assets/config.js",
        "public/assets/report-20260101.pdf",
        "node_modules/viewer/dist/assets/index-DiwrgTda.js",
    )
