"""An app in an image: its units see the image's files, under the same sandbox as other apps."""

from __future__ import annotations

import shlex
from dataclasses import replace
from functools import cache
from pathlib import Path

from colonnade.components.app.jobs import run_now
from colonnade.components.shared.sandbox import SANDBOX
from colonnade.model.app import App, Job, Process, Uploads
from colonnade.model.container_image import ContainerImage
from colonnade.model.design import ServerDesign
from colonnade.model.resources import File, Package
from colonnade.operations.deploy.run_command import exec_command, in_release
from tests.components.test_app_commands import words_of_systemd
from tests.sites import VAULT, design_of, designed, example

APP = App(
    "shop",
    Path(),
    image=ContainerImage(dockerfile="Dockerfile", writable=("tmp", "/var/run/php")),
    port=3000,
    processes=(Process("queue", "node queue.js"),),
    jobs=(Job("nightly", "node tidy.js --at='%H'", "*-*-* 03:00 UTC", 600),),
    uploads=Uploads("media"),
)
ROOT = "RootDirectory=/srv/colonnade/shop"


@cache
def server() -> ServerDesign:
    return design_of(replace(example("trio"), apps=(APP,))).servers["a"]


def lines(path: str) -> list[str]:
    return next(file.content for _, file in server().all(File) if file.path.endswith(f"/{path}")).splitlines()


def start(path: str) -> list[str]:
    return words_of_systemd(
        next(line for line in lines(path) if line.startswith("ExecStart=")).removeprefix("ExecStart=")
    )


def test_a_worker_keeps_the_files_of_its_release() -> None:
    worker, process = lines("colonnade-shop@.service"), lines("colonnade-shop-queue@.service")
    assert f"{ROOT}/current/root" in set(worker) & set(process)
    assert set(SANDBOX) - {"ProtectHome=true"} <= set(worker)
    # Of such a setting the last line counts.
    assert worker.index("ProtectHome=read-only") > worker.index("ProtectHome=true")
    assert {"User=app-shop", "EnvironmentFile=/etc/colonnade/apps/shop.env"} <= set(worker)
    assert not [line for line in worker if line.startswith(("WorkingDirectory=", "Environment=PYTHONPATH"))]


def test_it_can_write_to_its_own_folders_alone() -> None:
    worker = lines("colonnade-shop@.service")
    assert "TemporaryFileSystem=/run/php:mode=1777,size=25%" in worker
    assert "BindPaths=/srv/colonnade/shop/uploads" in worker


def test_commands_replace_what_the_image_starts() -> None:
    assert start("colonnade-shop@.service") == ["/.colonnade/run"]
    assert start("colonnade-shop-queue@.service") == ["/.colonnade/run", "/.colonnade/sh", "-c", "exec node queue.js"]


def test_only_workers_have_a_port_of_their_own() -> None:
    translation = "ExecStartPre=+/usr/bin/python3 -I /etc/colonnade/apps/translate-port 3000"
    assert translation in lines("colonnade-shop@.service")
    assert translation not in lines("colonnade-shop-queue@.service")


def test_a_job_is_claimed_outside_and_runs_inside() -> None:
    by_timer, by_hand = start("colonnade-shop-nightly.service"), [*run_now(APP, APP.jobs[0])]
    assert by_timer[5:] == by_hand[5:]
    outside, inside = by_timer[: by_timer.index("--")], by_timer[by_timer.index("--") + 1 :]
    assert inside == ["/.colonnade/run", "/.colonnade/sh", "-c", "exec node tidy.js --at='%H'"]
    assert {f"--property={ROOT}/current/root", "--property=User=app-shop"} <= set(outside)
    assert "User=app-shop" not in lines("colonnade-shop-nightly.service")
    assert not any(VAULT.password("postgres/app/shop") in word for word in by_timer)


def test_a_command_by_hand_runs_in_the_image_without_its_entrypoint() -> None:
    words = shlex.split(exec_command("u", in_release(APP, ["node", "-v"]), terminal=False))
    assert words[-4:] == ["--", "/.colonnade/enter", "node", "-v"]
    assert f"--property={ROOT}/current/root" in words


def test_servers_have_a_shell_for_images_without_one() -> None:
    assert Package("busybox-static") in [package for _, package in server().all(Package)]
    plain = designed("trio").servers["a"]
    assert Package("busybox-static") not in [package for _, package in plain.all(Package)]
