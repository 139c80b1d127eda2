"""Layers: folders named after their content. Files that another layer has are linked from there, the rest is sent."""

from __future__ import annotations

import json
import os
import pwd
import re
import shutil
import sys
import tarfile
from collections.abc import Collection, Mapping, Sequence
from typing import IO, cast

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.files import flush, free_bytes, rename
from colonnade.onhost.lib.hashes import copy_hashed
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.steps.bytecode import Interpreter, bytecode, compile_modules, interpreter_in

# Bytes left for the daemons of a server that a release nearly fills.
RESERVE = 64 << 20
# What a file becomes on the disk: itself, and Python's compiled form of it.
GROWTH = 2
# A flush of everything costs as much as those of about so many files.
MANY = 100
BLOBS = ".blobs"
IMAGE = "root"
"""The kind of a layer that has the files of an image."""
PYTHON = "python"
"""The kind of a layer that has the app's own interpreter."""
FOLDER = "/"
"""The key of an empty folder."""
USER_BASE = ".user-base"
"""In a layer of packages that have .pth files: PYTHONUSERBASE."""
VENV, TERMINFO = "pyvenv.cfg", ".terminfo"
"""In a layer of packages that is a virtual environment."""
KEY = r"[0-9a-f]{64}x?(\.-?\d+)?"
"""Of a file: its digest, whether it is executable, and its time."""
ACCOUNTS = ("etc/passwd", "etc/group", ".colonnade/passwd", ".colonnade/group")

Entry = tuple[str, str, bool, int, str | None, int]
"""A file of a layer: path, key, whether it is executable, time, target if it is a link, size."""
Entries = Sequence[Entry]


def lacking(folder: str, layers: Mapping[str, Entries]) -> dict[str, list[str]]:
    """Returns for each layer the keys of the files that no other layer has."""
    sizes = {name: {entry[1]: entry[5] for entry in entries if is_file(entry)} for name, entries in layers.items()}
    blobs = files_by_key(folder, {key for files in sizes.values() for key in files})
    missing = {name: sorted(key for key in files if key not in blobs) for name, files in sizes.items()}
    needed = GROWTH * sum(sizes[name][key] for name, keys in missing.items() for key in keys)
    free = free_bytes(folder)
    if missing and needed + RESERVE > free:
        text = "{} free, and the release needs {} and leaves {} to the daemons"
        raise Failed("the disk is too full: " + text.format(*map(format_size, (free, needed, RESERVE))))
    return missing


def is_file(entry: Entry) -> bool:
    return entry[4] is None and entry[1] != FOLDER


def files_by_key(folder: str, keys: set[str]) -> dict[str, str]:
    """Returns the path of a file in any layer for each of these keys that the server has."""
    blobs: dict[str, str] = {}
    for name in os.listdir(folder):
        if name.endswith(".json") and (wanted := keys - blobs.keys()):
            with open(f"{folder}/{name}") as file:
                index = json.load(file)
            blobs |= {key: f"{folder}/{name[:-5]}/{index[key]}" for key in wanted if key in index}
    return blobs


def fill(folder: str, name: str, entries: Entries, group: str | None, kind: str = "app", python: str = "") -> None:
    """Makes a layer of its entries (see file_lists); standard input is a tar of what is missing.

    Only the group may read it; everybody when there is none. `python` is the name of the release's layer with an
    interpreter, which then compiles the modules.
    """
    require_inside(entries)
    part = f"{folder}/{name}.part"
    shutil.rmtree(part, ignore_errors=True)
    try:
        os.mkdir(part, 0o700)
        sources = unpack_files(f"{part}/{BLOBS}")
        sources |= files_by_key(folder, {entry[1] for entry in entries if is_file(entry)} - sources.keys())
        grow(part, entries, sources)
        place = part if kind == PYTHON else f"{folder}/{python}"
        interpreter = interpreter_in(place, group) if python and group else None
        if kind == IMAGE:
            # Its modules are for its own Python, and compiled by it.
            add_accounts(part, group)
        else:
            take_bytecode(part, entries, sources, interpreter)
        shutil.rmtree(f"{part}/{BLOBS}")
        allow(part, group)
        if kind != IMAGE:
            compile_modules(part, f"{folder}/{name}", interpreter)
        # Last, so that root follows none of them: they may come from a deploy key.
        add_links(part, entries)
        write_index(f"{folder}/{name}.json", {entry[1]: entry[0] for entry in entries if is_file(entry)})
        rename(part, f"{folder}/{name}")
    except OSError as error:
        raise Failed(f"the release could not be unpacked: {error.strerror or error}") from error
    finally:
        shutil.rmtree(part, ignore_errors=True)


def require_inside(entries: Entries) -> None:
    for path, *_ in entries:
        if path.startswith("/") or ".." in path.split("/") or os.path.normpath(path).partition("/")[0] == BLOBS:
            raise Failed(f"{path!r} is outside the release")


def is_inside(path: str, folder: str) -> bool:
    """Returns whether the path is in the folder, with all links followed."""
    return f"{os.path.realpath(path)}/".startswith(f"{os.path.realpath(folder)}/")


def add_links(part: str, entries: Entries) -> None:
    """Creates the symbolic links among the entries. Raises `Failed` for a link that would lie outside `part`."""
    for path, key, _, _, link, _ in entries:
        if link is not None and key != FOLDER:
            parent = os.path.dirname(f"{part}/{path}")
            if not is_inside(parent, part):
                raise Failed(f"{path!r} is outside the release")
            os.makedirs(parent, exist_ok=True)
            os.symlink(link, f"{part}/{path}")


def require_usable_as(kind: str, layer: str) -> None:
    """Refuses dangerous links: nginx follows links among static files, and root rewrites an image's accounts."""
    paths = []
    if kind == "static":
        paths = [f"{root}/{name}" for root, folders, files in os.walk(layer) for name in (*folders, *files)]
    elif kind == IMAGE:
        paths = [f"{layer}/{name}" for path in ACCOUNTS for name in (os.path.dirname(path), path)]
    for path in filter(os.path.islink, paths):
        raise Failed(f"{os.path.relpath(path, layer)!r} must not be a link in the release's {kind} folder")


def allow(path: str, group: str | None) -> None:
    """Lets the group read the folder, or everybody if there is no group."""
    if group:
        shutil.chown(path, group=group)
    os.chmod(path, 0o750 if group else 0o755)


def unpack_files(folder: str) -> dict[str, str]:
    """Unpacks the tar on standard input, and returns the paths by key. Each file's content must match its key."""
    os.makedirs(folder)
    layers = {}
    with tarfile.open(fileobj=sys.stdin.buffer, mode="r|gz") as tar:
        for member in tar:
            if not (member.isfile() and re.fullmatch(KEY, member.name)):
                raise Failed(f"{member.name!r} is outside the release")
            path = layers[member.name] = f"{folder}/{member.name}"
            with open(path, "wb") as file:
                content = copy_hashed(cast(IO[bytes], tar.extractfile(member)), file)
            if content != member.name[:64]:
                raise Failed("the release arrived corrupt")
    flush_all(layers.values())
    return layers


def flush_all(paths: Collection[str]) -> None:
    """Writes these files to the disk, before their release can go live. Lost compiled files are made anew."""
    if len(paths) > MANY:
        os.sync()
        return
    for path in paths:
        flush(path)


def grow(part: str, entries: Entries, sources: dict[str, str]) -> None:
    """Creates the entries' folders and files in `part`, from `sources`. It leaves out symbolic links."""
    files = [entry for entry in entries if is_file(entry)]
    empty = {path for path, key, *_ in entries if key == FOLDER}
    for folder in empty | {path.rpartition("/")[0] for path, *_ in files}:
        os.makedirs(f"{part}/{folder}", exist_ok=True)
    for path, key, executable, time, _, _ in files:
        link_or_copy(sources[key], target := f"{part}/{path}")
        # The key stands for the mode and the time too, so a file of another layer has them.
        if sources[key].startswith(f"{part}/"):
            os.chmod(target, 0o755 if executable else 0o644)
            os.utime(target, (time, time))


def take_bytecode(part: str, entries: Entries, sources: dict[str, str], interpreter: Interpreter | None) -> None:
    """Links the compiled form of each module that another layer has already."""
    for path, key, _, _, link, _ in entries:
        if link is None and key != FOLDER and path.endswith(".py") and BLOBS not in sources[key]:
            link_bytecode(bytecode(sources[key], interpreter), bytecode(f"{part}/{path}", interpreter))


def add_accounts(part: str, group: str | None) -> None:
    """Puts the app's user before the image's own users. Its number differs from server to server.

    Its home is a folder that it can write to. Java takes the home from here.
    """
    lines = {"passwd": "", "group": ""}
    if group:
        account = pwd.getpwnam(group)
        lines["passwd"] = f"{group}:x:{account.pw_uid}:{account.pw_gid}::/tmp:/bin/sh\n"
        lines["group"] = f"{group}:x:{account.pw_gid}:\n"
    os.makedirs(f"{part}/etc", exist_ok=True)
    for name, line in lines.items():
        with open(f"{part}/.colonnade/{name}", "rb") as original, open(f"{part}/etc/{name}", "xb") as file:
            file.write(line.encode() + original.read())
            os.fchmod(file.fileno(), 0o644)
        flush(f"{part}/etc/{name}")


def link_or_copy(source: str, target: str) -> None:
    try:
        os.link(source, target)
    except OSError:
        # An empty file has as many names as packages have __init__.py; a file system has its limits.
        shutil.copy2(source, target)
        flush(target)


def link_bytecode(cached: str, link: str) -> None:
    """Links a compiled module. It is valid for a source of the same time and size, wherever that is."""
    if os.path.exists(cached) and not os.path.islink(cached) and not os.path.islink(os.path.dirname(cached)):
        os.makedirs(os.path.dirname(link), exist_ok=True)
        link_or_copy(cached, link)


def write_index(path: str, index: dict[str, str]) -> None:
    """Writes a layer's index. Its flush also commits the names of all files before it."""
    with open(path, "w") as file:
        os.fchmod(file.fileno(), 0o600)
        file.write(json.dumps(index))
        file.flush()
        os.fsync(file.fileno())


def sweep(folder: str, used: set[str]) -> None:
    """Removes the layers of no release, and what an interrupted transfer left."""
    for name in os.listdir(folder):
        stem = name.partition(".")[0]
        if stem not in used or name.endswith(".part"):
            if os.path.isdir(f"{folder}/{name}"):
                shutil.rmtree(f"{folder}/{name}", ignore_errors=True)
            else:
                os.unlink(f"{folder}/{name}")
