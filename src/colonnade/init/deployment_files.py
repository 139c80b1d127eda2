"""Files that describe a deployment. Each is read, or listed as left out."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Sequence
from itertools import islice
from pathlib import Path, PurePosixPath

from colonnade.errors import UserError
from colonnade.init import platforms, process_lists, questions
from colonnade.init.documents import read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.sources import MOST_FOLDERS, SKIPPED
from colonnade.operations.deploy.build.ignore import is_environment

Reader = Callable[[FoundApp, Path, str], None]
READERS: dict[str, Reader] = {
    r"config/deploy\.yml": platforms.read_kamal,
    r"fly\.toml": platforms.read_fly,
    r"Procfile": process_lists.read_procfile,
    r"app\.json": platforms.read_app_json,
    r"(.*/)?[^/]*wsgi[^/]*\.ini": process_lists.read_uwsgi,
    r"(.*/)?supervisord?[^/]*(/[^/]*)?\.(conf|ini)": process_lists.read_supervisord,
}
"""By the path from the project's folder. Where two files disagree, the earlier one counts."""
COMPOSE = r"(docker-)?compose[^/]*\.ya?ml(\.[\w.-]*(example|sample|template|dist))?"
OTHERS = re.compile(
    rf"(.*/)?({COMPOSE}|([^/]*\.)?(?i:Docker|Container)file([.-](?!dockerignore)[^/]*)?|Procfile[^/]*"
    r"|fly[^/]*\.toml|config/deploy\.[^/]*(yml|rb)|(heroku|render|app|spec|deployments?|Chart|kustomization|serverless)\.ya?ml"
    r"|(railway|nixpacks)\.(toml|json)|vercel\.json|ecosystem\.config\.c?js|crontab(\.\w+)?|[^/]*\.(cron|service|timer)"
    r"|(crontabs|cron\.d)/[^/]*|[^/]*[.-]compose\.ya?ml|(docker-)?compose/[^/]*\.ya?ml"
    r"|config/schedule\.rb|nginx[^/]*\.conf|Caddyfile)"
)
FOR_DEVELOPERS = re.compile(
    r"(^|[./_-])(dev|development|local|test|tests|testing|ci|e2e|cypress|playwright|conftest|gitpod)([./_-]|$)"
)
WITH_COMMANDS = re.compile(r"cron|\.(service|timer)$|schedule\.rb|ecosystem\.|(heroku|render)\.ya?ml")
"""Files that may declare a worker or a schedule. Running the app does not show what never starts."""
DEEPEST = 3


def deployment_files(root: Path) -> list[PurePosixPath]:
    """Find the files that describe a deployment: nearest to the root first, and those for developers last."""
    known = re.compile("|".join((*READERS, OTHERS.pattern)))
    files = list[PurePosixPath]()
    for folder, folders, names in islice(os.walk(root), MOST_FOLDERS):
        relative = PurePosixPath(Path(folder).relative_to(root))
        # Maven's modules have theirs in src/main/docker.
        deeper = tuple(name for name in folders if (relative.name, name) != ("main", "docker"))
        skipped = (*SKIPPED, "vendor", "deps") if len(relative.parts) < DEEPEST else deeper
        folders[:] = [n for n in folders if n not in skipped and n[0] != "." and not is_environment(Path(folder, n))]
        files += [relative / name for name in names if known.fullmatch(str(relative / name))]
    return sorted(files, key=lambda file: (bool(FOR_DEVELOPERS.search(str(file))), len(file.parts), file))


def read_files(app: FoundApp, root: Path, files: Sequence[PurePosixPath]) -> None:
    for pattern, read in READERS.items():
        for source in (str(file) for file in files if re.fullmatch(pattern, str(file))):
            # Expo has an app.json too.
            if FOR_DEVELOPERS.search(source) or '"expo"' in read_text(root / source):
                continue
            entry = app.account.declare("file", source, source)
            try:
                read(app, root, source)
            except UserError as error:
                entry.ask(questions.unreadable(error.problem))
            else:
                entry.use("apps.web")


def list_unread(app: FoundApp, files: Sequence[PurePosixPath]) -> None:
    listed = {entry.name for entry in app.account.entries if entry.kind == "file"}
    for source in (str(file) for file in files if str(file) not in listed):
        entry = app.account.declare("file", source, source)
        if FOR_DEVELOPERS.search(source):
            entry.leave_out("its name says that it is for development")
        elif WITH_COMMANDS.search(source):
            entry.ask(questions.UNREAD_COMMANDS)
