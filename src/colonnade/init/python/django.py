"""Django projects: found by manage.py, and served with settings of their own beside it."""

from __future__ import annotations

import ast
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from colonnade.build.app_servers import SITE_SETTINGS
from colonnade.components.shared.postgres.direct import VARIABLE as DIRECT
from colonnade.init import questions
from colonnade.init.declarations import (
    Command,
    Declaration,
    Doubt,
    Key,
    NewFile,
    Note,
    Unused,
    Variable,
    commands_in,
    value_of,
    variables_in,
    web_command,
)
from colonnade.init.python.django_files import STATIC_URL, Settings, read_databases, read_media
from colonnade.init.python.django_settings import STATIC, site_settings
from colonnade.init.python.django_variables import with_site_values
from colonnade.init.python.settings_modules import (
    OF_EVERY_PROJECT,
    SETTINGS,
    settings_beside,
    settings_chain,
    settings_for_servers,
    settings_module,
    source_folder,
)
from colonnade.init.python.sources import DEVELOPERS, Module, argument, name_of, named_from, text_of
from colonnade.init.python.uploads import uploads_folder

MODULE = SITE_SETTINGS.removesuffix(".py")
NAMES_SETTINGS = re.compile(rf"""((?:{SETTINGS}=|--settings[ =])["']?)(\w[\w.]*)""")
ASGI_REQUESTS = 10
"""Under ASGI, Django opens a connection to the database for each request."""


@dataclass(frozen=True, slots=True)
class Project:
    folder: Path
    modules: tuple[Module, ...]
    entry: Module
    """wsgi.py or asgi.py."""
    manage: Module | None
    """A packaged project has no manage.py, and uses django-admin."""
    settings: str
    """The module for production, as far as the source shows it."""
    is_stated: bool

    def manage_command(self, start: Path) -> str:
        """Returns the command for Django's tasks in the folder `start`."""
        return f"python {shlex.quote(str(self.manage.path.relative_to(start)))}" if self.manage else "django-admin"


def find(root: Path, modules: tuple[Module, ...]) -> Project | None:
    """Returns the Django project nearest to the root."""
    manage = next((module for module in modules if module.path.name == "manage.py"), None)
    entry = _entry(modules)
    if manage and manage.path.is_symlink():
        manage = next((m for m in modules if m is not manage and m.path.resolve() == manage.path.resolve()), manage)
    folder = manage.path.parent if manage else entry.folder if entry else root
    # There Python imports from, with or without __init__.py in the packages.
    own = tuple(named_from(folder, module) for module in modules if module.path.is_relative_to(folder))
    entry = _entry(own)
    stated = settings_module(entry) or settings_module(manage)
    settings = stated or (settings_beside(entry, own) if entry and manage else None)
    if entry is None or settings is None:
        return None
    if (sources := source_folder(folder, settings)) != folder and entry.path.is_relative_to(sources):
        own = tuple(named_from(sources, module) for module in modules if module.path.is_relative_to(sources))
        entry = named_from(sources, entry)
    return Project(folder, own, entry, manage, settings_for_servers(settings, own), bool(stated))


def _entry(modules: Iterable[Module]) -> Module | None:
    """Returns wsgi.py, or asgi.py if it does what WSGI cannot."""
    by_name = dict[str, Module]()
    for module in modules:
        if module.path.name in ("wsgi.py", "asgi.py") and "application" in module.values:
            by_name.setdefault(module.path.stem, module)
    asgi = by_name.get("asgi")
    if asgi and any(name_of(call.func).endswith("ProtocolTypeRouter") for call in asgi.calls):
        return asgi
    return by_name.get("wsgi") or asgi


def read_for_image(root: Path, project: Project, context: str) -> Iterator[Declaration]:
    """Yields what Django fixes for an image, which keeps its own settings."""
    settings = Settings(root, settings_chain(project.folder, project.settings))
    source = settings.path_of(project.manage or project.entry)
    yield from with_site_values(root, project.modules, settings, are_replaced=False)
    if project.folder != root / context:
        # The files do not show where the image has manage.py.
        question = questions.migrations("python manage.py migrate --noinput")
        yield Doubt("build step", "migrations", source, question, unless="migrate")
        return
    migrate = f"{project.manage_command(project.folder)} migrate --noinput"
    yield Key("build step", "migrate", source, "migrate", migrate, is_default=True)
    if "MEDIA_ROOT" in settings.values and (folder := uploads_folder(settings.chain)):
        yield Key("volume", "MEDIA_ROOT", settings.source("MEDIA_ROOT"), "uploads", folder, is_default=True)


def read_for_release(
    root: Path, project: Project, path: str, declared: Sequence[Declaration], started: str
) -> Iterator[Declaration]:
    """Yields the deployment's declarations with the site's settings in place of the project's, and then Django's own.

    `path` is the folder that is shipped, and `started` is the module that the deployment serves, if it names one.
    """
    named = _declared_settings(project, declared, started)
    module = named or project.settings
    settings = Settings(root, settings_chain(project.folder, module))
    source = settings.path_of(project.entry)
    yield from (_with_site_settings(item, module) for item in declared)
    yield Key("variable", SETTINGS, source, f"env.{SETTINGS}", MODULE)
    yield Key("setting", "DATABASES", source, f"env.{DIRECT}", f"${{{DIRECT}}}")
    kind = "asgi" if project.entry.path.stem == "asgi" else "wsgi"
    if not (web := web_command(declared)) and not started:
        yield Key("process", "web", source, kind, f"{project.entry.name}:application")
    is_asgi = "asgi" in web.text if web else value_of(declared, "asgi") or (kind == "asgi" and not started)
    if is_asgi:
        yield Key("setting", "requests under ASGI", source, "concurrency", ASGI_REQUESTS)
    yield from _review_settings(project, settings, module, is_stated=bool(named) or project.is_stated)
    yield from _read_files(root, project, settings, module, path)
    yield from read_databases(settings)
    yield from _read_admin_login(project, settings)
    yield from with_site_values(root, project.modules, settings, are_replaced=True)


def _declared_settings(project: Project, declared: Sequence[Declaration], started: str) -> str | None:
    """Returns the settings module that the deployment names: in a command, in a variable, or by the served module."""
    names = [match[2] for command in commands_in(declared) for match in NAMES_SETTINGS.finditer(command.text)]
    if (variable := variables_in(declared).get(SETTINGS)) and not variable.is_confidential:
        names.append(variable.value or "")
    served = settings_module(next((module for module in project.modules if module.name == started), None))
    if served and served != settings_module(project.entry):
        names.append(served)
    valid = (name for name in names if re.fullmatch(r"\w[\w.]{0,200}", name) and name != MODULE)
    for_servers = (name for name in valid if name.rpartition(".")[2] not in DEVELOPERS)
    return next((name for name in for_servers if settings_chain(project.folder, name)), None)


def _with_site_settings(item: Declaration, module: str) -> Declaration:
    """Returns a declaration that names the site's settings, which import `module`, in place of that module."""
    if isinstance(item, Variable) and item.name == SETTINGS:
        return Unused("variable", SETTINGS, item.source, f"the site uses {MODULE}, which imports {module}")
    if isinstance(item, Command):
        text = NAMES_SETTINGS.sub(lambda match: match[1] + (MODULE if match[2] == module else match[2]), item.text)
        return replace(item, text=text)
    return item


def _review_settings(project: Project, settings: Settings, module: str, *, is_stated: bool) -> Iterator[Doubt]:
    """Yields questions about settings that may not be for production, or that the site's file cannot change."""
    source, entry = settings.path_of(project.entry), project.entry.text
    is_for_developers = any(link.path.stem in DEVELOPERS for link in settings.chain)
    if not is_stated or not settings.values.keys() & OF_EVERY_PROJECT or is_for_developers:
        yield Doubt("setting", SETTINGS, source, questions.settings(module))
    if re.search(rb"(?m)^os\.environ\[.DJANGO_SETTINGS_MODULE.\] *=", entry):
        yield Doubt("setting", SETTINGS, source, questions.SETTINGS_IGNORED)
    if re.search(rb"(?m)^from configurations\b", entry):
        yield Doubt("setting", "django-configurations", source, questions.SETTINGS_CLASS)
    usual = {settings_module(project.entry), settings_module(project.manage), None}
    for worker in (other for other in project.modules if b"Celery(" in other.text):
        name = settings_module(worker)
        if name and name not in usual and name.rpartition(".")[2] not in DEVELOPERS:
            own = Settings(settings.root, settings_chain(project.folder, name))
            if own.values.keys() - settings.values.keys():
                yield Doubt("setting", name, settings.path_of(worker), questions.settings_of_worker(name))


def _read_files(root: Path, project: Project, settings: Settings, module: str, path: str) -> Iterator[Declaration]:
    """Yields the site's settings file, and the keys for the migration, the uploads and the static files."""
    source, manage = settings.path_of(project.manage or project.entry), project.manage_command(root / path)
    media = read_media(settings, project.modules)
    text = site_settings(module, settings, media.folder, None if settings.may_use_bucket else media.url)
    yield NewFile(str(PurePosixPath(path, SITE_SETTINGS)), text)
    yield from media.declarations
    yield Key("build step", "migrate", source, "migrate", f"{manage} migrate --noinput", is_default=True)
    if "django.contrib.sites" in settings.texts:
        yield Note("django.contrib.sites begins with example.com in its links: set the domain in the admin")
    if settings.lacks_collectstatic:
        yield Note("django.contrib.staticfiles is not installed, so nginx serves no static files")
        return
    yield Key("setting", "STATIC_ROOT", source, "static", STATIC)
    if settings.static_url != STATIC_URL:
        yield Key("setting", "STATIC_URL", settings.source("STATIC_URL"), "static_url", settings.static_url)
    yield Key("build step", "collectstatic", source, "collect", f"{manage} collectstatic --noinput")
    if "COMPRESS_OFFLINE" in settings.values and settings.default("COMPRESS_OFFLINE") != "False":
        offline = "COMPRESS_OFFLINE"
        yield Key("build step", offline, settings.source(offline), "collect", f"{manage} compress --force")


def _read_admin_login(project: Project, settings: Settings) -> Iterator[Key]:
    """Yields the admin's login as the health page. It needs no database, and a new project has no other page."""
    urls = next((m for m in project.modules if m.name == text_of(settings.values.get("ROOT_URLCONF"))), None)
    lists = (node.value for node in (urls.tree.body if urls else ()) if isinstance(node, ast.Assign))
    calls = (item for value in lists if isinstance(value, ast.List) for item in value.elts)
    for call in (call for call in calls if isinstance(call, ast.Call) and name_of(call.func) == "path"):
        prefix = text_of(argument(call, 0, "route"))
        if urls and prefix and name_of(argument(call, 1, "view")) == "admin.site.urls":
            yield Key("setting", "the admin's login", settings.path_of(urls), "health", f"/{prefix}login/", True)
