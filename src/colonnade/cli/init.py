"""`colonnade init`: a spec to begin with, for the app in this folder and the servers that you have."""

from __future__ import annotations

import sys
import tomllib
from pathlib import Path
from posixpath import normpath
from typing import Annotated

import typer

from colonnade.build.requirements import has_requirements
from colonnade.cli.common.options import DEFAULT_FILE, OutputOption, YesOption
from colonnade.cli.common.session import log, print_json
from colonnade.cli.output import live_area
from colonnade.cli.output.init import as_document, deployment_lines, notes_of, report
from colonnade.errors import UserError
from colonnade.init.account import MOST_QUESTIONS, printable
from colonnade.init.project.deployment_files import deployment_files
from colonnade.init.project.manifests import OF_OTHERS
from colonnade.init.recognise import Recognised, recognise
from colonnade.init.translate.draft import Draft
from colonnade.init.translate.spec_text import SERVERS, spec_text
from colonnade.spec import starter
from colonnade.spec.server_list import read_server_list
from colonnade.spec.suggested_roles import suggest
from colonnade.spec.template import with_dockerfile, with_servers

NO_APP = (
    "no Django, Flask, FastAPI or other web app was found in {folder}, and no Dockerfile\n"
    "  try: run init in the app's folder, or edit [apps.web]: path, and wsgi, asgi, command or dockerfile"
)
NO_DOCKERFILE = (
    "the project of {manifest} needs a Dockerfile, and init cannot write it\n"
    "  try: write a Dockerfile whose program listens on $PORT, delete the spec, and run init again"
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
FromOption = Annotated[
    str | None,
    typer.Option(
        "--from",
        metavar="FILE",
        help="read this deployment, such as compose.yaml; Procfile and requirements.txt run Python without its image",
    ),
]


def init(
    path: Annotated[Path, typer.Argument(help="Where to write it.")] = DEFAULT_FILE,
    servers: ServersOption = None,
    output: OutputOption = "text",
    yes: YesOption = False,
    deployment: FromOption = None,
) -> None:
    """Create a colonnade.toml for the app in its folder. Reads the app's source and runs none of it."""
    table, server_notes = _server_table(servers) if servers else ("", ())
    if table and path.exists():
        _log_notes(server_notes)
        log(f"{path} already exists and is not overwritten: put this in place of its [servers]")
        if output == "json":
            print_json({"version": 1, "servers": table})
        else:
            print(table, end="")
        return
    folder = path.absolute().parent
    wanted, app_servers = deployment and normpath(deployment), _app_servers(table or SERVERS)
    app = recognise(folder, wanted, app_servers, log) if folder.is_dir() and not path.exists() else None
    written = f"wrote {path}: fill in `domain`{'' if table else ' and your servers'} before you go live"
    if app is None:
        notes = [_no_app(folder)]
        _write(path, with_servers(_starter(folder), table) if table else _starter(folder))
        _log_notes(server_notes)
        log(f"{notes[0]}\n{written}")
    else:
        if output == "text" and not yes and sys.stdin.isatty() and sys.stderr.isatty():
            _ask_dangerous(app.draft)
        notes = notes_of(app.draft)
        new_files = {path.parent / name: text for name, text in app.draft.files.items() if not (folder / name).exists()}
        needed = (f"wrote {file}: the app needs it on the site" for file in new_files)
        head = (_found(app), *deployment_lines(app), *needed, written)
        lines, unshown_notes = report(head, (*server_notes, *notes), app.draft, path)
        _write(path, spec_text(folder.name, table or SERVERS, app.draft, unshown_notes))
        for file, text in new_files.items():
            _write(file, text)
        log("\n".join(lines))
    if output == "json":
        print_json(as_document(path, app, notes))


def _log_notes(notes: tuple[str, ...]) -> None:
    for note in notes:
        log(f"note: {note}")


def _ask_dangerous(draft: Draft) -> None:
    """Asks for yes or no. Dangerous entries after the fifth stay open, and block the spec."""
    for entry in [entry for entry in draft.account.questions if entry.is_dangerous][:MOST_QUESTIONS]:
        question = str(entry).rpartition("? ")[0]
        with live_area.hidden():
            entry.answer(typer.confirm(f"{question}?", default=False, err=True))


def _server_table(source: Path) -> tuple[str, tuple[str, ...]]:
    """Returns `[servers]` for what the file lists, and notes on what was guessed."""
    suggestion = suggest(read_server_list(source))
    return suggestion.text, suggestion.notes


def _app_servers(table: str) -> int:
    """Returns the number of app servers in the text of `[servers]`."""
    roles = tomllib.loads(table)["servers"]
    return len({*roles.get("all", ()), *roles.get("app", ())}) or 1


def _found(app: Recognised) -> str:
    """Returns the line that names the app's framework and entry point."""
    keys, path = app.draft.keys, app.draft.path
    entry = next(keys[key] for key in ("wsgi", "asgi", "dockerfile", "image", "command") if key in keys)
    return printable(f"found {app.framework}: {entry}{'' if path == '.' else f' in {path}'}")


def _other_language(folder: Path) -> str | None:
    """Returns the file that shows a project in another language than Python."""
    is_python = any(folder.glob("*.py")) or has_requirements(folder)
    return None if is_python else next((name for name in OF_OTHERS if (folder / name).is_file()), None)


def _starter(folder: Path) -> str:
    return with_servers(with_dockerfile(starter()), SERVERS) if _other_language(folder) else starter()


def _no_app(folder: Path) -> str:
    """Returns the message for a folder in which no app was found."""
    files = ", ".join(deployment_files(folder))
    manifest = _other_language(folder)
    text = NO_DOCKERFILE.format(manifest=manifest) if manifest else NO_APP.format(folder=folder)
    return text + (f"\n  these files were not read: {files}" if files else "")


def _write(path: Path, text: str) -> None:
    """Creates the file. Raises if it exists or cannot be written."""
    try:
        with path.open("x", encoding="utf-8") as file:
            file.write(text)
    except FileExistsError:
        raise UserError(path.name, "already exists and is not overwritten", "edit it, or name another file") from None
    except OSError as error:
        raise UserError(str(path), f"cannot be written: {error.strerror}", "name a file in a folder of yours") from None
