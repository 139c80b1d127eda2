"""`build` runs on the operator's computer, in a copy of the app's folder, and what it makes belongs to the release."""

from __future__ import annotations

from pathlib import Path

import pytest

from colonnade.build.failed_output import shown
from colonnade.errors import UserError
from tests.build.conftest import Build, Write
from tests.build.test_static_files import served

MAKE = "mkdir -p static && cat src.js node_modules/lib.js >static/app.js"


def test_what_the_command_makes_is_served(bundle: Build, write: Write, folder: Path) -> None:
    write("src.js", "own();")
    write("node_modules/lib.js", "lib();")
    built = bundle(static="static", build=MAKE)
    assert sorted(served(built)) == ["app.js"]
    assert "static/app.js" in {member.name for layer in built.of("app") for member in layer.members}
    assert not [member for layer in built.layers for member in layer.members if "node_modules" in member.name]
    assert not (folder / "static").exists()


def test_it_runs_once_for_each_change(bundle: Build, write: Write, tmp_path: Path) -> None:
    write("src.js", "1")
    write("node_modules/lib.js", "lib();")
    counting = f"echo run >>{tmp_path}/runs && {MAKE}"
    releases = [bundle(static="static", build=counting).release for _ in range(2)]
    write("src.js", "2")
    releases.append(bundle(static="static", build=counting).release)
    assert (tmp_path / "runs").read_text() == "run\nrun\n"
    assert releases[0] == releases[1] != releases[2]


def test_a_front_end_beside_the_apps_folder_builds_into_it(bundle: Build, write: Write, cache: Path) -> None:
    write("../colonnade.toml")
    write("../.colonnadeignore", "cache/\n")
    write("../frontend/.env", "url;")
    write("../node_modules/lib.js", "lib();")
    write(".colonnadeignore", "notes.txt\n")
    write("notes.txt")
    command = "cd ../frontend && mkdir ../shop/static && cat .env src.js ../node_modules/lib.js >../shop/static/app.js"
    for text in ("first();", "second();"):
        write("../frontend/src.js", text)
        (layer,) = bundle(static="static", build=command).of("app")
        files = {member.name: member.read().decode() for member in layer.members}
        assert files["static/app.js"] == f"url;{text}lib();"
        assert files.keys() - {".colonnadeignore"} == {"shop/__init__.py", "shop/main.py", "static/app.js"}
    assert not [*cache.rglob(".env")]


def test_a_failure_says_what_the_command_said(bundle: Build, write: Write) -> None:
    with pytest.raises(UserError, match="failed with status 3") as caught:
        bundle(build="echo no such script >&2; exit 3")
    assert "no such script" in (caught.value.detail or "")


def test_a_long_output_begins_with_the_cause(bundle: Build, write: Write) -> None:
    write("log", "compiling\nsrc/cart.ts(3,9): error TS2304: Cannot find name 'price'.\n" + "npm error stack\n" * 150)
    with pytest.raises(UserError) as caught:
        bundle(build="cat log; exit 2")
    first, _, *last = caught.value.detail.splitlines()
    assert first == "src/cart.ts(3,9): error TS2304: Cannot find name 'price'."
    assert last == ["npm error stack"] * 100


@pytest.mark.parametrize(
    "cause",
    [
        "sh: 1: vite: not found",
        'npm error Missing script: "build"',
        '\x1b[31m✘ [ERROR] Could not resolve "./cart"\x1b[0m',
        "SyntaxError: Unexpected token ')'",
        "#9 1.204 E: Unable to locate package nodejs20",
        "error[E0425]: cannot find value `price` in this scope",
    ],
)
def test_causes_of_failed_builds(cause: str) -> None:
    output = ["> shop@1.0.0 build", "> vite build", "0 errors so far", cause, "npm error code 1"]
    assert shown(output).splitlines()[0] in cause


def test_the_users_own_packages_stay(bundle: Build, write: Write, folder: Path) -> None:
    """`npm ci` deletes all of them before it installs."""
    write("package.json", "{}")
    write("node_modules/lib.js", "lib();")
    write("front/package.json", "{}")
    write("front/node_modules/own.js", "own();")
    make = "mkdir static && cat node_modules/lib.js front/node_modules/own.js >static/app.js && rm -r node_modules/*"
    built = bundle(static="static", build=f"{make} front/node_modules/*")
    assert served(built)["app.js"].read() == b"lib();own();"
    assert (folder / "node_modules/lib.js").is_file() and (folder / "front/node_modules/own.js").is_file()


def test_packages_that_are_shipped_stay_in_the_release(bundle: Build, write: Write) -> None:
    write("node_modules/lib.js", "lib();")
    write(".colonnadeignore", "!node_modules/\n")
    built = bundle(static="static", build=MAKE.replace("src.js ", ""))
    assert "node_modules/lib.js" in {member.name for layer in built.of("app") for member in layer.members}


def test_it_reads_variables_that_are_not_shipped(bundle: Build, write: Write) -> None:
    write(".env.production", "VITE_API=https://api.example.com")
    make = "mkdir -p static && cat .env.production >static/app.js"
    first = bundle(static="static", build=make)
    assert served(first)["app.js"].read() == b"VITE_API=https://api.example.com"
    assert ".env.production" not in {member.name for layer in first.of("app") for member in layer.members}
    write(".env.production", "VITE_API=https://other.example.com")
    assert bundle(static="static", build=make).release != first.release
