"""An app's image as layers of a release: `root`, all its files; `static`, those that nginx serves."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from time import perf_counter

from colonnade.build import image_files
from colonnade.build.archive import Member
from colonnade.build.build_or_pull import build_or_pull
from colonnade.build.image_checks import check_program, refuse_env_files, size_warning, warnings
from colonnade.build.image_start import INITIAL, ImageConfig
from colonnade.build.image_tree import ImageTree
from colonnade.build.layer import Layer, layer
from colonnade.build.own_files import is_own
from colonnade.build.static_files import bundled, served
from colonnade.build.uploads import kept_folders, report_local_files
from colonnade.components.app.api import ROOT, RUNTIME, WRITABLE
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.container_image import BUSYBOX, ENTER, RUN, SHELL, ContainerImage
from colonnade.onhost.lib.sizes import format_size

ACCOUNTS = ("passwd", "group")
USER_SWITCHERS = ("/gosu", "/su-exec")
"""`gosu USER COMMAND` needs root. Programs already start as the app's user, so only the command is left to run."""


def build_image(
    app: App, image: ContainerImage, machine: str, cache: Path, secrets: dict[str, str], log: Callable[[str], None]
) -> tuple[Layer, ...]:
    """Builds or pulls the image, and makes layers of its files. `machine` is the servers' processor."""
    where, began = image.key(app.spec_name), perf_counter()
    engine, document = build_or_pull(app, image, machine, cache, secrets, log)
    if warning := size_warning(document.get("Size", 0)):
        log(f"warning: {app.name}: {warning}")
    files = image_files.image_files(
        cache, f"{app.path} {app.name}", document["Id"], lambda: engine.files(document["Reference"], where)
    )
    members = image_files.members(files)
    tree = ImageTree({name: member for name, member in members.items() if not is_own(name)})
    if own := next(filter(is_own, members), None):
        hint = "add **/.colonnade and **/*.secrets.age to the .dockerignore of its build"
        log(f"warning: {app.name}: the image has colonnade's own files, such as /{own}; servers get none ({hint})")
    config = ImageConfig.read(document, image.entrypoint)
    size = sum(path.stat().st_size for path in files.iterdir())
    log(f"{app.name}: image of {format_size(size)}, {perf_counter() - began:.1f} s")
    check_program(app, config, tree, where)
    refuse_env_files(app, image, config, tree)
    report_local_files(app, cache, log, config.folder)
    for warning in warnings(app, config, tree):
        log(f"warning: {app.name}: {warning}")
    return tuple(layers(app, image, config, tree))


def layers(app: App, image: ContainerImage, config: ImageConfig, tree: ImageTree) -> Iterator[Layer]:
    """Yields the static layer, if the app has one, then the root layer. Changes `tree` for the root layer."""
    if app.static:
        yield layer("static", served(tuple(_static(app, app.static, config, tree))))
    elif kept := bundled(app, tree.members.values()):
        yield layer("static", served(kept))
    for path in image.writable:
        _make_writable(app, path, config, tree)
    for path, target in kept_folders(app).items():
        tree.put(Member(tree.resolve_folder(config.absolute(path)), b"", target=target))
    _replace_user_switchers(tree)
    _add_own(config, tree)
    yield layer(ROOT, tree.in_order())


def _static(app: App, path: str, config: ImageConfig, tree: ImageTree) -> Iterator[Member]:
    """Yields the image's static files, and for each link the file that it leads to."""
    where, folder = f"apps.{app.spec_name}.static", tree.resolve(config.absolute(path))
    if not tree.has_folder(folder):
        raise UserError(where, f"the image has no folder /{folder}", "name one that it has; see what its WORKDIR is")
    for name in tree.below(folder):
        file = tree.members.get(tree.resolve(name))
        if file and not file.folder and file.target is None:
            yield Member(name.removeprefix(f"{folder}/"), file.content)


def _make_writable(app: App, path: str, config: ImageConfig, tree: ImageTree) -> None:
    """Replaces a folder by a link to where the program may write, and keeps the folder's first content."""
    name = config.absolute(path)
    if RUNTIME.match(f"/{name}"):
        return  # The unit has an empty folder there.
    folder = tree.resolve(name)
    if RUNTIME.match(f"/{folder}/"):
        where = f"apps.{app.spec_name}.writable"
        raise UserError(where, f"/{name} is a link to /{folder} in this image", f'write "/{folder}"')
    content = [tree.members[below] for below in tree.below(folder)] or [Member(folder, b"", folder=True)]
    tree.put(Member(folder, b"", target=f"{WRITABLE}/{folder}"))
    for member in content:
        moved = f"{INITIAL.strip('/')}/{member.name}"
        tree.members[moved] = Member(moved, member.content, member.executable, member.target, folder=member.folder)


def _replace_user_switchers(tree: ImageTree) -> None:
    """Replaces each of USER_SWITCHERS in the tree by a script that runs the command without changing the user."""
    for member in tuple(tree.members.values()):
        if member.executable and f"/{member.name}".endswith(USER_SWITCHERS):
            tree.put(Member(member.name, f'#!{SHELL}\nshift\nexec "$@"\n'.encode(), executable=True))


def _add_own(config: ImageConfig, tree: ImageTree) -> None:
    """Adds the scripts that start the image's program, and places for what the server puts into the image."""
    for name in ACCOUNTS:
        original = tree.members.get(f"etc/{name}")
        tree.put(Member(f".colonnade/{name}", original.content if original else b""))
        tree.members.pop(f"etc/{name}", None)
    for folder in image_files.MOUNTED:
        tree.put(Member(folder, b"", folder=True))
    for path in ("etc/hosts", "etc/resolv.conf", BUSYBOX.strip("/")):
        tree.put(Member(path, b""))
    shell = tree.members.get(tree.resolve("bin/sh"))
    has_shell = shell is not None and not shell.folder
    tree.put(Member(SHELL.strip("/"), b"", target="/bin/sh" if has_shell else BUSYBOX))
    tree.put(Member(RUN.strip("/"), config.run_script(tree).encode(), executable=True))
    tree.put(Member(ENTER.strip("/"), config.enter_script().encode(), executable=True))
