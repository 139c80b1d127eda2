"""An app's image becomes layers: what is in them, what is left out, and what is said about images that do not work."""

from __future__ import annotations

import os
import platform
import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from colonnade.build.archive import Member
from colonnade.build.bundle import Bundle, build
from colonnade.build.container_engine import hint_for
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App, Job, Uploads
from colonnade.model.container_image import ContainerImage
from tests.build.engine import FakeEngine

BUILT = ContainerImage(dockerfile="Dockerfile")
Build = Callable[..., Bundle]


@pytest.fixture
def engine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeEngine:
    files = {
        "bin/sh*": "#!",
        "app/": "",
        "app/server.js": "listen()",
        "app/public/site.css": "a {}",
        "etc/passwd": "root:x:0:0::/root:/bin/sh\n",
        "var/log/apt.log": "today",
        "var/log/nginx.log": "-> /dev/stdout",
        "tmp/left": "x",
        ".dockerenv": "",
    }
    fake = FakeEngine(tmp_path / "engine", files, {"Cmd": ["node", "server.js"], "WorkingDir": "/app"})
    monkeypatch.setenv("PATH", str(fake.install()))
    monkeypatch.setattr(platform, "machine", lambda: "x86_64")
    return fake


@pytest.fixture
def make(tmp_path: Path, cache: Path) -> Build:
    folder = tmp_path / "shop"
    folder.mkdir()
    (folder / "Dockerfile").write_text("FROM node\n")

    def made(log: Callable[[str], None] = lambda _: None, machine: str = "x86_64", **changes: Any) -> Bundle:
        app = App("web", folder, **{"image": BUILT, **changes})
        return build(app, log, (Target("3.13", machine),), cache=cache, secret=lambda name: f"value of {name}")

    return made


def root(bundle: Bundle) -> dict[str, Member]:
    (layer,) = bundle.of("root")
    return {member.name: member for member in layer.members}


def test_all_files_of_the_image_are_a_layer(engine: FakeEngine, make: Build) -> None:
    files = root(make())
    assert files["app/server.js"].read() == b"listen()"
    assert files["bin/sh"].executable
    assert files["var/log/nginx.log"].target == "/dev/stdout"
    assert not {"tmp/left", ".dockerenv", "var/log/apt.log"} & set(files)
    assert files["tmp"].folder


def test_the_same_files_are_the_same_release(engine: FakeEngine, make: Build) -> None:
    first = make()
    engine.files["var/log/apt.log"] = "tomorrow"
    engine.write("2")
    assert make().release == first.release
    engine.files["app/server.js"] = "listen(1)"
    engine.write("3")
    assert make().release != first.release


def test_a_large_image_is_named_before_it_is_read(engine: FakeEngine, make: Build) -> None:
    lines: list[str] = []
    make(lines.append)
    assert not [line for line in lines if " GB" in line]
    engine.size = 5_000_000_000
    engine.write("2")
    (engine.folder / "files.tar").unlink()
    with pytest.raises(UserError, match="could not read the image to its end"):
        make(lines.append)
    assert "the image's layers have 4.7 GB" in lines[-1]


def test_an_image_is_read_once(engine: FakeEngine, make: Build) -> None:
    make()
    make()
    assert sum(call.startswith("export") for call in engine.calls) == 1


def test_static_files_come_out_of_the_image(engine: FakeEngine, make: Build) -> None:
    engine.files["app/public/logo.svg"] = "-> ../logo.svg"
    engine.files["app/logo.svg"] = "<svg/>"
    engine.write("1")
    for path in ("public", "/app/public"):
        (layer,) = make(static=path).of("static")
        assert {member.name: member.read() for member in layer.members} == {"site.css": b"a {}", "logo.svg": b"<svg/>"}
    with pytest.raises(UserError, match="the image has no folder /app/dist"):
        make(static="dist")


def test_uploads_and_writable_folders_are_links(engine: FakeEngine, make: Build) -> None:
    engine.files |= {"app/media/old.png": "x", "app/tmp/cache/.keep": "", "var/lock": "-> /run/lock"}
    engine.write("1")
    files = root(make(image=replace(BUILT, writable=("tmp", "/run/php")), uploads=Uploads("media")))
    assert files["app/media"].target == "/srv/colonnade/web/uploads/files"
    assert files["app/tmp"].target == "/var/tmp/writable/app/tmp"
    assert ".colonnade/writable/app/tmp/cache/.keep" in files
    assert not {"app/media/old.png", "app/tmp/cache/.keep", "run/php"} & set(files)
    with pytest.raises(UserError, match="a link to /run/lock") as caught:
        make(image=replace(BUILT, writable=("/var/lock",)))
    assert caught.value.hint == 'write "/run/lock"'


def test_local_files_of_visitors_are_named_for_an_image_too(engine: FakeEngine, make: Build, tmp_path: Path) -> None:
    lines = list[str]()
    (tmp_path / "shop/media").mkdir()
    (tmp_path / "shop/media/photo.jpg").touch()
    for path in ("/data", "/app/media", "media"):
        make(lines.append, uploads=Uploads(path))
    assert len([line for line in lines if "files in media (to copy them" in line]) == 1


def test_an_image_without_a_shell_gets_one(engine: FakeEngine, make: Build) -> None:
    assert root(make())[".colonnade/sh"].target == "/bin/sh"
    del engine.files["bin/sh*"]
    engine.write("2")
    assert root(make())[".colonnade/sh"].target == "/.colonnade/busybox"


@pytest.mark.parametrize("folder", ["app", ""], ids=["in WORKDIR", "WORKDIR is /"])
def test_secrets_that_the_dockerfile_copied_are_named(
    engine: FakeEngine, make: Build, tmp_path: Path, folder: str
) -> None:
    """A line of .dockerignore counts from the folder that is built."""
    private = {".env": "A=1", "certs/a.key": "-----BEGIN PRIVATE KEY", "node_modules/x/.env": "B=2"}
    engine.config["WorkingDir"] = f"/{folder}"
    engine.files |= {f"{folder}/{name}".strip("/"): text for name, text in private.items()}
    engine.files["etc/ssl/private/own.key"] = "-----BEGIN PRIVATE KEY"
    engine.write("1")
    (tmp_path / "shop/.env").write_text("A=1")
    lines: list[str] = []
    with pytest.raises(UserError, match=r'(?s)the image has .env.*add ".env" to .dockerignore.*env_files = \[".env"\]'):
        make()
    make(lines.append, image=replace(BUILT, env_files=(".env",)))
    (warning,) = (line for line in lines if "private" in line)
    assert 'private: certs/a.key (to leave them out, add "**/a.key" to .dockerignore' in warning


@pytest.mark.parametrize(
    ("config", "line"),
    [
        ({"Entrypoint": ["bin/start"], "Cmd": ["serve"]}, "./bin/rails db:prepare"),
        ({"Entrypoint": ["/app/bin/start"], "Cmd": ["serve"]}, "./bin/rails db:prepare"),
        ({"Cmd": ["sh", "-c", "python manage.py migrate && gunicorn shop"]}, "python manage.py migrate"),
    ],
)
def test_a_migration_at_each_start_is_a_warning(
    engine: FakeEngine, make: Build, config: dict[str, Any], line: str
) -> None:
    engine.config = {**config, "WorkingDir": "/app"}
    engine.files["app/bin/start*"] = '#!/bin/sh\n# migrate first\n./bin/rails db:prepare\nexec "$@"\n'
    engine.write("1")
    lines: list[str] = []
    make(lines.append)
    (warning,) = (text for text in lines if "migrates the database" in text)
    assert line in warning
    assert "name that command in migrate" in warning
    lines.clear()
    make(lines.append, image=replace(BUILT, entrypoint=""), command="serve")
    assert not [text for text in lines if "migrates the database" in text]


@pytest.mark.parametrize(
    ("script", "warnings"),
    [("chown -R app /data", 1), ('exec su app -c "$*"', 1), ('[ "$(id -u)" != 0 ] || chown app .', 0), ("# su -", 0)],
)
def test_an_entry_point_that_needs_root_is_a_warning(
    engine: FakeEngine, make: Build, script: str, warnings: int
) -> None:
    engine.config["Entrypoint"] = ["entrypoint.sh"]
    engine.files["usr/local/bin/entrypoint.sh*"] = f"#!/bin/sh\n{script}\n"
    engine.write("1")
    lines: list[str] = []
    make(lines.append)
    assert sum("needs root" in line and script in line for line in lines) == warnings


def test_gosu_runs_its_command_as_the_user_that_it_is(engine: FakeEngine, make: Build) -> None:
    engine.files |= {"usr/sbin/gosu*": "ELF", "usr/share/lintian/overrides/gosu": "text"}
    engine.write("1")
    files = root(make())
    words = ["/bin/sh", "-s", "app:app", "/bin/echo", "two  words"]
    assert subprocess.check_output(words, input=files["usr/sbin/gosu"].read()) == b"two  words\n"
    assert files["usr/share/lintian/overrides/gosu"].read() == b"text"


def test_own_files_reach_neither_the_engine_nor_the_release(engine: FakeEngine, make: Build, tmp_path: Path) -> None:
    """An image that was built elsewhere may have them."""
    own = (".colonnade/lab/root.key", "colonnade.secrets.age")
    for name in own:
        (tmp_path / "shop" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "shop" / name).write_text("key")
        engine.files[f"app/{name}"] = "key"
    engine.write("1")
    lines: list[str] = []
    assert not {f"app/{name}" for name in own} & set(root(make(lines.append)))
    assert (engine.folder / "context").read_text() == "./Dockerfile\n"
    assert sum("own files, such as /app/.colonnade/lab/root.key" in line for line in lines) == 1


def test_options_of_the_build(engine: FakeEngine, make: Build) -> None:
    image = replace(BUILT, target="live", build_args=(("NODE_ENV", "production"),), build_secrets=("NPM_TOKEN",))
    make(image=image)
    (call,) = (call for call in engine.calls if call.startswith("build"))
    assert "--target=live --build-arg=NODE_ENV=production --secret=id=NPM_TOKEN,src=" in call
    assert "value of" not in call
    assert "--platform" not in call


def test_a_failed_build_shows_its_own_last_lines(engine: FakeEngine, make: Build) -> None:
    (engine.folder / "output").write_text("STEP 2/3: RUN npm ci\nnpm error missing package-lock.json\n")
    (engine.folder / "fails").touch()
    lines: list[str] = []
    with pytest.raises(UserError, match="podman build failed") as caught:
        make(lines.append)
    assert caught.value.detail.endswith("npm error missing package-lock.json")
    assert lines == ["RUN npm ci"]


def test_a_build_inside_a_container_is_told_what_to_set(engine: FakeEngine, make: Build) -> None:
    """As podman 4.3 prints it."""
    (engine.folder / "output").write_text(
        "error running container: from /usr/bin/crun creating container for [/bin/sh]\n"
    )
    (engine.folder / "fails").touch()
    with pytest.raises(UserError, match="podman build failed") as caught:
        make()
    assert "BUILDAH_ISOLATION=chroot" in caught.value.hint


def test_an_image_that_is_not_here_is_pulled(engine: FakeEngine, make: Build) -> None:
    (engine.folder / "inspect.json").rename(engine.folder / "remote.json")
    make(image=ContainerImage(name="shop:1.4"))
    assert "pull shop:1.4" in engine.calls


def test_a_copy_for_other_processors_does_not_count(engine: FakeEngine, make: Build) -> None:
    (engine.folder / "inspect.json").rename(engine.folder / "remote.json")
    (engine.folder / "inspect.json").write_text('[{"Id": "2", "Architecture": "arm64"}]')
    make(image=ContainerImage(name="shop:1.4"))
    assert "pull shop:1.4" in engine.calls


def test_a_name_for_several_processors_is_asked_for_the_servers(engine: FakeEngine, make: Build) -> None:
    """As docker answers with containerd's store."""
    (engine.folder / "inspect.json").rename(engine.folder / "platform.json")
    (engine.folder / "inspect.json").write_text('[{"Id": "2", "Architecture": ""}]')
    make(image=ContainerImage(name="shop:1.4"))
    assert "create --network=host --platform=linux/amd64 shop:1.4 true" in engine.calls


def test_without_podman_and_docker(make: Build, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(UserError, match="needs podman or docker") as caught:
        make()
    assert "apt install podman" in caught.value.hint


def test_a_docker_without_buildkit_is_told_what_to_install() -> None:
    assert "docker-buildx" in hint_for("the --mount option requires BuildKit. Refer to", "docker", "build")


def test_docker_does_where_there_is_no_podman(engine: FakeEngine, make: Build) -> None:
    release = make().release
    (engine.folder / "bin/podman").rename(engine.folder / "bin/docker")
    assert make().release == release


@pytest.mark.parametrize(
    ("config", "changes", "message"),
    [
        ({}, {}, "neither CMD nor ENTRYPOINT"),
        ({"Entrypoint": ["/init"]}, {}, "s6-overlay"),
        ({"Cmd": ["/init"]}, {}, "s6-overlay"),
        ({"Cmd": ["/sbin/my_init"]}, {}, "my_init, which has to be root"),
        ({"Cmd": ["/sbin/init"]}, {}, "systemd, which has to be root"),
        ({"Cmd": ["supervisord", "-n"]}, {}, "supervisord with user= in its settings"),
        ({"Entrypoint": ["node", "a.js"]}, {"jobs": (Job("a", "b", "hourly"),)}, "jobs would become arguments"),
    ],
)
def test_images_that_cannot_start(
    engine: FakeEngine, make: Build, config: dict[str, Any], changes: dict[str, Any], message: str
) -> None:
    others = {"sbin/init": "-> /lib/systemd/systemd", "etc/supervisor/conf.d/web.conf": "[program:web]\nuser = www\n"}
    engine.config, engine.files = config, {**engine.files, "etc/s6-overlay/config": "", **others}
    engine.write("1")
    with pytest.raises(UserError, match=message) as caught:
        make(**changes)
    assert caught.value.hint


def test_another_processor_is_refused_before_the_build(
    engine: FakeEngine, make: Build, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("colonnade.build.container_engine.EMULATORS", str(tmp_path))
    with pytest.raises(
        UserError, match="the servers have arm64 processors, which this amd64 computer cannot"
    ) as caught:
        make(machine="aarch64")
    assert "qemu-user-static" in caught.value.hint
    (tmp_path / "qemu-aarch64").touch()
    with pytest.raises(UserError, match="the image is for amd64 processors, and the servers have arm64"):
        make(machine="aarch64")
    assert "--platform=linux/arm64" in engine.calls[0]


def test_only_programs_that_open_their_output_get_a_pipe(engine: FakeEngine, make: Build) -> None:
    assert b"mkfifo" in root(make())[".colonnade/run"].read()
    del engine.files["var/log/nginx.log"]
    engine.write("2")
    assert b"mkfifo" not in root(make())[".colonnade/run"].read()
    engine.files["usr/local/etc/php-fpm.d/docker.conf"] = "error_log = /proc/self/fd/2\n"
    engine.write("3")
    assert b"mkfifo" in root(make())[".colonnade/run"].read()


def test_the_cache_has_each_file_once_and_forgets_old_images(engine: FakeEngine, make: Build, cache: Path) -> None:
    make()
    (first,) = cache.glob("image-*")
    engine.files["app/new.js"] = ""
    engine.write("2")
    make()
    (second,) = set(cache.glob("image-*")) - {first}
    shared = {path.name: path.stat().st_ino for path in first.iterdir() if path.name != "index.json"}
    assert shared.items() <= {path.name: path.stat().st_ino for path in second.iterdir()}.items()
    os.utime(first, (1, 1))
    engine.write("3")
    make()
    assert first not in cache.glob("image-*")


def test_compiled_modules_do_not_name_the_time_of_their_source(engine: FakeEngine, make: Build) -> None:
    source = "\x00\x00\x00\x00{time}\x01\x00\x00\x00code"
    releases = set()
    for identity in ("11", "22"):
        engine.files["app/a.pyc"] = "v\r\r\n" + source.format(time=identity * 2)
        engine.write(identity)
        releases.add(make().release)
    assert len(releases) == 1


def test_a_program_that_the_image_lacks_is_named(engine: FakeEngine, make: Build) -> None:
    lines = list[str]()
    make(lines.append, migrate="./server.js && npx prisma migrate deploy")
    assert [line for line in lines if "no such program" in line] == [
        "warning: web: apps.web.migrate starts npx, and the image has no such program"
    ]
