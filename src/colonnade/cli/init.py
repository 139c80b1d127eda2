"""`colonnade init`: a spec to begin with, for the app in this folder and the servers that you have."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from colonnade.cli.common.session import log
from colonnade.errors import UserError
from colonnade.release.build.requirements import has_requirements
from colonnade.release.recognition.found_app import FoundApp
from colonnade.release.recognition.recognise import recognise
from colonnade.release.recognition.spec_text import spec_text
from colonnade.spec import starter
from colonnade.spec.server_list import read_server_list
from colonnade.spec.sqlite_files import local_database_note
from colonnade.spec.suggested_roles import suggest
from colonnade.spec.template import with_servers

SPEC = Path("colonnade.toml")
NO_APP = (
    "no Django, Flask, FastAPI or other web application was found in {folder}, and no Dockerfile\n"
    "  try: run init in the application's folder, or edit [apps.web]: path, and wsgi, asgi, command or dockerfile"
)


ServersOption = Annotated[
    Path | None,
    typer.Option(
        "--servers",
        metavar="FILE",
        help="servers: lines `name address`, a provider's table, Terraform's JSON, an Ansible inventory; - is stdin",
        show_default=False,
    ),
]


def init(
    path: Annotated[Path, typer.Argument(help="Where to write it.")] = SPEC, servers: ServersOption = None
) -> None:
    """Create a colonnade.toml for the app in its folder. Reads the app's source and runs none of it."""
    table = _server_table(servers) if servers else ""
    if table and path.exists():
        log(f"{path} already exists and is not overwritten: put this in place of its [servers]")
        print(table, end="")
        return
    folder = path.absolute().parent
    app = recognise(folder) if folder.is_dir() and not path.exists() else None
    text = spec_text(starter(), folder.name, app) if app else starter()
    _write(path, with_servers(text, table) if table else text)
    if app:
        _report(path.parent, app)
    else:
        log(NO_APP.format(folder=folder))
    missing = "`vip`" if table else "your servers"
    log(f"wrote {path}: fill in {missing}, or try it with `-e lab`")


def _server_table(source: Path) -> str:
    """`[servers]` for what the file lists; reports what was guessed."""
    suggestion = suggest(read_server_list(source))
    for note in suggestion.notes:
        log(f"note: {note}")
    return suggestion.text


def _write(path: Path, text: str) -> None:
    try:
        with path.open("x", encoding="utf-8") as file:
            file.write(text)
    except FileExistsError:
        raise UserError(path.name, "already exists and is not overwritten", "edit it, or name another file") from None
    except OSError as error:
        raise UserError(str(path), f"cannot be written: {error.strerror}", "name a file in a folder of yours") from None


def _report(folder: Path, app: FoundApp) -> None:
    """What was found, what else was written, and what could not be known."""
    keys = app.keys | app.image
    entry = next(keys[key] for key in ("wsgi", "asgi", "dockerfile", "image", "command") if key in keys)
    log(f"found {app.framework}: {entry}{'' if app.path == '.' else f' in {app.path}'}")
    for name, text in app.files.items():
        if not (folder / name).exists():
            _write(folder / name, text)
            log(f"wrote {folder / name}: the app's settings on the site")
    if not app.image and not has_requirements(folder / app.path):
        log("note: there are no requirements: write the app's packages to requirements.txt")
    if note := local_database_note(folder / app.path):
        log(f"note: {note}")
    for remark in app.remarks:
        log(f"note: {remark}")
