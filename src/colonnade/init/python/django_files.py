"""What a Django project's settings declare: media files, static files and databases."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, Note, Unused
from colonnade.init.python.sources import Module, argument, name_of, text_of, texts_in
from colonnade.init.python.uploads import uploads_folder
from colonnade.init.python.variables import literal

LOGIN = re.compile(rb"(login|permission|staff_member)_required|(Login|Permission)RequiredMixin|IsAuthenticated")
GUARDS = re.compile(rb"(?i)sendfile|x-accel-redirect|private_storage|protected_media|FileResponse\(")
"""A project hands out files itself to check who asks."""
ROUTES = re.compile(rb"(path|url|static)\(")
URL_PATH = re.compile(r"/?[\w.~-]+(/[\w.~-]+)*/", re.ASCII)
STATIC_URL = "/static/"


class Settings:
    """The modules of a project's settings, the innermost first."""

    def __init__(self, root: Path, chain: tuple[Module, ...]) -> None:
        self.root, self.chain = root, chain
        self.values = {name: value for module in chain for name, value in module.values.items()}
        self.texts = {text for module in chain for text in module.texts}

    @property
    def is_spatial(self) -> bool:
        """Returns whether the project stores places on a map."""
        return any("postgis" in text or "spatialite" in text for text in self.texts)

    @property
    def has_redis_cache(self) -> bool:
        """Returns whether the project names the cache backend of Django or of django-redis for Redis."""
        return any(text.endswith(".RedisCache") for text in self.texts)

    @property
    def static_url(self) -> str:
        """Returns the project's STATIC_URL if that is a path of its own domain, else the site's."""
        stated = self.default("STATIC_URL") or ""
        return f"/{stated.lstrip('/')}" if URL_PATH.fullmatch(stated) else STATIC_URL

    @property
    def static_storage(self) -> tuple[str, str]:
        """Returns the setting that names the storage of static files, and the class; empty if there is none."""
        if storage := self.table("STORAGES").get("staticfiles"):
            return "STORAGES", text_of(table_of(storage).get("BACKEND")) or ""
        return "STATICFILES_STORAGE", self.default("STATICFILES_STORAGE") or ""

    @property
    def lacks_collectstatic(self) -> bool:
        """Returns whether the project lists Django's apps without the app for static files."""
        has_app = any("staticfiles" in text.lower() for text in self.texts)
        return "django.contrib.contenttypes" in self.texts and not has_app

    @property
    def may_use_bucket(self) -> bool:
        """Returns whether django-storages can keep the uploads in an object store."""
        return bool(self._bucket_settings())

    @property
    def always_uses_bucket(self) -> bool:
        """Returns whether the uploads go to an object store without a condition."""
        for name in self._bucket_settings():
            value = self.values[name]
            is_at_top = any(getattr(statement, "value", None) is value for statement in self.module_of(name).tree.body)
            if is_at_top and not any(isinstance(node, ast.IfExp) for node in ast.walk(self._uploads_storage(name))):
                return True
        return False

    def _bucket_settings(self) -> list[str]:
        """Returns the names of the settings that keep uploads in a backend of django-storages."""
        names = []
        for name in ("STORAGES", "DEFAULT_FILE_STORAGE"):
            texts = texts_in(self._uploads_storage(name)) if name in self.values else ()
            if any(text.startswith("storages.") for text in texts):
                names.append(name)
        return names

    def _uploads_storage(self, name: str) -> ast.expr:
        return self.table(name).get("default", self.values[name])

    @property
    def key_variable(self) -> str | None:
        """Returns the variable that the project reads its SECRET_KEY from, if that variable has another name."""
        texts = texts_in(self.values["SECRET_KEY"]) if "SECRET_KEY" in self.values else ()
        name = next(iter(texts), "")
        is_other = re.fullmatch(r"[A-Z0-9_]*(SECRET|KEY)(_BASE)?", name) and name != "SECRET_KEY"
        return name if is_other and not isinstance(self.values["SECRET_KEY"], ast.Constant) else None

    def table(self, name: str) -> dict[str, ast.expr]:
        return table_of(self.values.get(name))

    def module_of(self, name: str) -> Module:
        return next(module for module in reversed(self.chain) if name in module.values)

    def source(self, name: str) -> str:
        return self.path_of(self.module_of(name))

    def path_of(self, module: Module) -> str:
        return module.path.relative_to(self.root).as_posix()

    def default(self, name: str) -> str | None:
        """Returns a setting's literal value, or the default of the variable that it is read from."""
        value = self.values.get(name)
        if isinstance(value, ast.Call) and name_of(value.func) in ("int", "bool", "str") and value.args:
            value = value.args[0]
        return literal(argument(value, 1, "default") if isinstance(value, ast.Call) else value)


def table_of(node: ast.expr | None) -> dict[str, ast.expr]:
    """Returns the entries of a literal dictionary whose keys are strings; empty for any other expression."""
    entries = zip(node.keys, node.values, strict=True) if isinstance(node, ast.Dict) else ()
    return {name: value for key, value in entries if (name := text_of(key))}


class Media(NamedTuple):
    folder: str | None
    url: str | None
    declarations: list[Declaration]


def read_media(settings: Settings, modules: tuple[Module, ...]) -> Media:
    """Reads MEDIA_ROOT and MEDIA_URL. nginx serves the folder only if the project leaves that to a web server."""
    if settings.always_uses_bucket:
        return Media(None, None, [])
    if "MEDIA_ROOT" not in settings.values:
        sources = [settings.path_of(module) for module in modules if _has_file_field(module)]
        return Media(None, None, [Doubt("volume", "MEDIA_ROOT", file, questions.NO_MEDIA_ROOT) for file in sources[:1]])
    folder = uploads_folder(settings.chain) or "media"
    uploads = Key("volume", "MEDIA_ROOT", settings.source("MEDIA_ROOT"), "uploads", folder)
    if "MEDIA_URL" not in settings.values:
        return Media(folder, None, [uploads, Note("there is no MEDIA_URL, so nginx does not serve the uploads")])
    stated = settings.default("MEDIA_URL") or ""
    url = f"/{stated.lstrip('/')}" if URL_PATH.fullmatch(stated) else "/media/"
    return Media(folder, url, [uploads, *_read_media_url(settings, modules, folder, url)])


def _read_media_url(settings: Settings, modules: tuple[Module, ...], folder: str, url: str) -> Iterator[Declaration]:
    source = settings.source("MEDIA_URL")
    if any(_has_route_below(module, url) for module in modules):
        reason = f"the project has its own route below {url}, so the app decides who gets a file"
        yield Unused("setting", "MEDIA_URL", source, reason)
        return
    is_path = URL_PATH.fullmatch(settings.default("MEDIA_URL") or "")
    if not is_path or any(GUARDS.search(module.text) for module in modules) or _has_documents_and_logins(modules):
        yield Doubt("setting", "MEDIA_URL", source, questions.public_uploads(folder, url), ("uploads.url", url))
    else:
        yield Key("setting", "MEDIA_URL", source, "uploads.url", url)
    # Wagtail's own view checks who may have a document, unless the settings send visitors to the file.
    sends_to_file = settings.default("WAGTAILDOCS_SERVE_METHOD") in ("direct", "redirect")
    if "wagtail.documents" in settings.texts and not sends_to_file:
        yield Key("setting", "documents", source, "access.documents", f"{url}documents")


def _has_route_below(module: Module, url: str) -> bool:
    may_name_url = b"MEDIA_URL" in module.text or url.lstrip("/").encode() in module.text
    for call in module.calls if may_name_url and ROUTES.search(module.text) else ():
        name, route = name_of(call.func).rpartition(".")[2], argument(call, 0, "route")
        if name in ("path", "re_path", "url") and route:
            if "MEDIA_URL" in ast.unparse(route) or any(f"/{t.lstrip('^/')}".startswith(url) for t in texts_in(route)):
                return True
        elif name == "static" and route and "MEDIA_URL" in ast.unparse(route) and argument(call, 1, "view"):
            return True
    return False


def _has_documents_and_logins(modules: tuple[Module, ...]) -> bool:
    """Return whether the app has both files and logins. A file may then be a contract, and an image a private photo."""
    # Routes name MEDIA_ROOT only to serve it.
    uses_folder = any(b".MEDIA_ROOT" in module.text for module in modules if module.path.stem != "urls")
    has_files = uses_folder or any(map(_has_file_field, modules))
    return has_files and any(LOGIN.search(module.text) for module in modules)


def _has_file_field(module: Module) -> bool:
    return bool(re.search(rb"models\.(File|Image)Field\(", module.text))


def read_databases(settings: Settings) -> Iterator[Declaration]:
    """Yields PostGIS, and the databases beside the default database, which the site replaces."""
    if settings.is_spatial:
        yield Key("extension", "postgis", settings.path_of(settings.chain[-1]), "database.extensions", ["postgis"])
    for alias in sorted(settings.table("DATABASES").keys() - {"default"}):
        yield Unused("database", alias, settings.source("DATABASES"), "it keeps its own address")
        yield Note(f"the alias {alias} of DATABASES keeps its address, unless it is that of default")
