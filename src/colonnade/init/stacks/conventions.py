"""What Rails, Laravel, Symfony, Phoenix and Next.js fix for all of their projects, for an app in an image."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from colonnade.init.declarations import Command, Declaration, Key, Variable, Volume, commands_in
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.dockerfile_syntax import last_argument, stage_values
from colonnade.init.formats.interpolation import interpolate
from colonnade.init.project.manifests import is_of_other_language
from colonnade.init.stacks.folder import Folder
from colonnade.init.stacks.node_frameworks import read_own_next
from colonnade.init.stacks.rails import read_rails

LARAVEL_FOLDERS = ["bootstrap/cache", "storage/framework", "storage/logs"]


def framework_folder(deployment: Deployment) -> Folder:
    """Returns the folder with the app's manifest. The folder that is built may have only a Dockerfile."""
    root = deployment.root
    built = deployment.context if is_of_other_language(root / deployment.context) else "."
    # A workspace has its server beside the front end.
    folders = (Folder(root, f"{built}/{name}") for name in (".", "backend", "server", "api"))
    servers = (folder for folder in folders if any(map(folder.text, ("Gemfile", "composer.json", "mix.exs"))))
    return next(servers, Folder(root, built))


def read_conventions(deployment: Deployment, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields the framework's keys. What the deployment has `declared` counts before them."""
    folder = framework_folder(deployment)
    yield from read_rails(folder, deployment, declared)
    if "laravel/framework" in folder.text("composer.json"):
        yield from _read_laravel(folder, declared)
    if "symfony/framework-bundle" in folder.text("composer.json"):
        yield Key("volume", "caches and logs", folder.source("composer.json"), "writable", ["var/cache", "var/log"])
    if "{:phoenix," in folder.text("mix.exs"):
        yield from _read_phoenix(folder, deployment)
    yield from read_own_next(folder, deployment, declared)


def _read_laravel(folder: Folder, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    file = "composer.json"
    yield folder.default("build step", "migrate", "php artisan migrate --force", file)
    # Laravel takes a key of exactly 32 bytes, as `php artisan key:generate --show` prints it.
    yield Variable("APP_KEY", folder.source(file), is_confidential=True)
    for name, value in (("DB_CONNECTION", "pgsql"), ("DB_URL", "${DATABASE_URL}"), ("APP_URL", "https://${DOMAIN}")):
        yield Variable(name, folder.source(file), site_value=value)
    yield Key("volume", "caches and logs", folder.source(file), "writable", LARAVEL_FOLDERS)
    yield Volume("storage/app", folder.source(file))
    commands = " ".join(command.text for command in commands_in(declared))
    if (folder.root / folder.source("app/Jobs")).is_dir() and not re.search("queue:|horizon", commands):
        yield Command("queue", folder.source("app/Jobs"), "php artisan queue:work")
    for name in ("routes/console.php", "app/Console/Kernel.php"):
        if re.search(r"Schedule::|\$schedule->", folder.text(name)) and "schedule:" not in commands:
            yield Command("schedule", folder.source(name), "php artisan schedule:run")
    if route := re.search(r"health:\s*'(/[\w/-]*)'", folder.text("bootstrap/app.php")):
        yield folder.default("setting", "health", route[1], "bootstrap/app.php")


def _read_phoenix(folder: Folder, deployment: Deployment) -> Iterator[Declaration]:
    source, script = folder.source("mix.exs"), "rel/overlays/bin/migrate"
    # Phoenix refuses a key of fewer than 64 bytes, as `mix phx.gen.secret` prints it.
    yield Variable("SECRET_KEY_BASE", source, is_confidential=True)
    yield Variable("PHX_HOST", source, site_value="${DOMAIN}")
    # Releases of one name cannot run beside each other on a server.
    yield folder.default("variable", "env.RELEASE_DISTRIBUTION", "none", "mix.exs")
    if folder.text(script):
        stage = deployment.stage()
        place = interpolate(last_argument(stage, "WORKDIR"), stage_values(stage)).strip("\"' ").rstrip("/")
        yield folder.default("build step", "migrate", f"{place if place[:1] == '/' else '/app'}/bin/migrate", script)
