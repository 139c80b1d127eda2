"""Finds the files that describe a deployment."""

from __future__ import annotations

import re
from pathlib import Path, PurePosixPath

from colonnade.init.project.private_files import hide
from colonnade.init.project.walk import SKIPPED, walk

KAMAL = "config/deploy.yml"
FLY = "fly.toml"
PROCFILE = "Procfile"
OF_BUILDPACKS = ("runtime.txt", "Aptfile", "bin/pre_compile", "bin/post_compile", ".slugignore", ".profile")
HEROKU = (PROCFILE, "app.json", *OF_BUILDPACKS)
COMPOSE = r"(.*/)?(docker-)?compose[^/]*\.ya?ml(\.[\w.-]*(example|sample|template|dist))?"
OTHER_COMPOSE = r"(.*/)?([^/]*[.-]compose\.ya?ml|(docker-)?compose/[^/]*\.ya?ml)"
DOCKERFILE = r"(.*/)?([^/]*\.)?(?i:Docker|Container)file([.-](?!dockerignore)[^/]*)?"
UNREAD = (
    r"(.*/)?(Procfile[^/]*|fly[^/]*\.toml|config/deploy\.[^/]*(yml|rb)"
    r"|(heroku|render|app|spec|deployments?|Chart|kustomization|serverless)\.ya?ml"
    r"|(railway|nixpacks)\.(toml|json)|vercel\.json|ecosystem\.config\.c?js|crontab(\.\w+)?|[^/]*\.(cron|service|timer)"
    r"|(crontabs|cron\.d)/[^/]*|config/schedule\.rb|nginx[^/]*\.conf|Caddyfile"
    r"|[^/]*wsgi[^/]*\.ini|supervisord?[^/]*(/[^/]*)?\.(conf|ini))"
)
KNOWN = re.compile("|".join((*map(re.escape, HEROKU), COMPOSE, OTHER_COMPOSE, DOCKERFILE, UNREAD)))
FOR_DEVELOPERS = re.compile(
    r"(^|[./_-])(dev|development|local|test|tests|testing|ci|e2e|cypress|playwright|conftest|gitpod)([./_-]|$)"
)
DEEPEST = 3


def deployment_files(root: Path) -> list[str]:
    """Returns the files that describe a deployment: nearest to the root first, and those for developers last."""
    files = list[str]()
    for folder, folders, names in walk(root, {*SKIPPED, "vendor", "deps"}):
        relative = PurePosixPath(folder.relative_to(root))
        if len(relative.parts) >= DEEPEST:
            # Maven's modules have theirs in src/main/docker.
            folders[:] = [name for name in folders if (relative.name, name) == ("main", "docker")]
        known = [name for name in names if KNOWN.fullmatch(str(relative / name))]
        files += [str(relative / name) for name in known if not hide(folder / name)]
    return sorted(files, key=lambda file: (bool(FOR_DEVELOPERS.search(file)), file.count("/"), file))
