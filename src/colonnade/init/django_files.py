"""A Django project's media and static files, and the settings that its own would get wrong on a site."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from colonnade.init.account import Risk
from colonnade.init.environment import PLACEHOLDER, open_mail_port
from colonnade.init.found_app import FoundApp
from colonnade.init.mounts import absolute
from colonnade.init.site_values import DEBUG, LOCAL
from colonnade.init.sources import DEVELOPERS, Module, argument, name_of, text_of, texts_in
from colonnade.init.uploads import uploads_folder
from colonnade.init.variables import literal

REPLACED = ("MEDIA_ROOT", "STATIC_ROOT", "STATIC_URL", "SECRET_KEY", "DEBUG")
"""By the settings for the site, after the project's have run."""
LOGIN = re.compile(r"(login|permission|staff_member)_required|(Login|Permission)RequiredMixin|IsAuthenticated")
SUBDOMAINS = re.compile(r"\.(?!localhost|heroku|onrender|fly\.|vercel)[\w.-]*")
"""Django's `.example.com`. Providers' names, such as `.herokuapp.com`, have the same form."""
GUARDS = re.compile(r"(?i)sendfile|x-accel-redirect|private_storage|protected_media")
OWN_ADDRESS = re.compile(r"(HOST(NAME)?|DOMAIN|ORIGIN|(SITE|BASE|ROOT|APP|PUBLIC|FRONTEND)_UR[LI])$")
HOST_NAME = re.compile(r"(https?://)?[\w.-]*\w\.[a-z]{2,}([:/]|$)")
SQLITE_FILE = re.compile(r"\w\.sqlite3?$")
OF_VALKEY = ("CACHES", "CHANNEL_LAYERS", "Q_CLUSTER", "RQ_QUEUES", "HUEY")
STOPS = re.compile(r"(?m)^    (raise\b|(sys\.)?exit\()")
UNSHARED = re.compile(r"\.(FileBasedCache|InMemoryChannelLayer|sessions\.backends\.file)$")


class Settings:
    """The modules of a project's settings, the innermost first."""

    def __init__(self, root: Path, chain: tuple[Module, ...]) -> None:
        self.root, self.chain = root, chain
        self.values = {name: value for module in chain for name, value in module.values.items()}

    def module_of(self, name: str) -> Module:
        return next(module for module in reversed(self.chain) if name in module.values)

    def source(self, name: str) -> str:
        return self.path_of(self.module_of(name))

    def path_of(self, module: Module) -> str:
        return module.path.relative_to(self.root).as_posix()

    def default(self, name: str) -> str | None:
        """Return a setting's literal value, or the default of the variable that it is read from."""
        value = self.values.get(name)
        if isinstance(value, ast.Call) and name_of(value.func) in ("int", "bool", "str") and value.args:
            value = value.args[0]
        return literal(argument(value, 1, "default") if isinstance(value, ast.Call) else value)


def add_media(app: FoundApp, settings: Settings, modules: tuple[Module, ...]) -> str | None:
    """Returns MEDIA_URL. nginx serves the folder there only if the project leaves that to a web server."""
    if "MEDIA_ROOT" not in settings.values:
        for module in islice(filter(_has_file_field, modules), 1):
            question = (
                "a model has files, and the settings have no MEDIA_ROOT. Are they kept outside of the site? "
                "If not, set it in colonnade_settings.py, and name that folder in uploads"
            )
            app.account.declare("volume", "MEDIA_ROOT", settings.path_of(module)).ask(question, Risk.DATA_LOSS)
        return None
    app.uploads = uploads_folder(settings.chain) or "media"
    app.account.declare("volume", "MEDIA_ROOT", settings.source("MEDIA_ROOT")).use("uploads")
    if "MEDIA_URL" not in settings.values:
        app.remarks.append("there is no MEDIA_URL, so nginx does not serve the uploads")
        return None
    stated = settings.default("MEDIA_URL") or ""
    is_path = re.fullmatch(r"/?[\w.~-]+(/[\w.~-]+)*/", stated)
    url = f"/{stated.lstrip('/')}" if is_path else "/media/"
    entry = app.account.declare("setting", "MEDIA_URL", settings.source("MEDIA_URL"))

    def publish() -> None:
        app.uploads_url = url
        entry.use("uploads")
        app.remarks.append(f"uploads are public: nginx serves every file below {url} to everybody, without a login")

    if any(_has_route_below(module, url) for module in modules):
        entry.leave_out(f"the project has its own route below {url}, so the app decides who gets a file")
    elif not is_path or any(map(_guards_files, modules)) or _has_documents_and_logins(modules):
        entry.ask(f"some uploads may be private. May nginx serve all to everybody at {url}?", Risk.EXPOSURE, publish)
    else:
        publish()
    return url


def _has_route_below(module: Module, url: str) -> bool:
    for call in module.calls:
        name, route = name_of(call.func).rpartition(".")[2], argument(call, 0, "route")
        if name in ("path", "re_path", "url") and route:
            if "MEDIA_URL" in ast.unparse(route) or any(f"/{t.lstrip('^/')}".startswith(url) for t in texts_in(route)):
                return True
        elif name == "static" and route and "MEDIA_URL" in ast.unparse(route) and argument(call, 1, "view"):
            return True
    return False


def _has_documents_and_logins(modules: tuple[Module, ...]) -> bool:
    """Return whether the app has both files and logins. A file may then be a contract, and an image a private photo."""
    names = (node.name for module in modules for node in module.nodes if isinstance(node, ast.alias))
    has_files = any(_has_file_field(module) or _uses_media_root(module) for module in modules)
    return has_files and any(LOGIN.fullmatch(name) for name in names)


def _uses_media_root(module: Module) -> bool:
    """Return whether a module uses MEDIA_ROOT. Routes do not count: they name it to serve it."""
    nodes = () if module.path.stem == "urls" else module.nodes
    return any(isinstance(node, ast.Attribute) and node.attr == "MEDIA_ROOT" for node in nodes)


def _has_file_field(module: Module) -> bool:
    return any(name_of(call.func).endswith(("models.FileField", "models.ImageField")) for call in module.calls)


def _guards_files(module: Module) -> bool:
    """Return whether the module hands out files itself, which a project does to check who asks."""
    if any(name_of(call.func).endswith("FileResponse") for call in module.calls):
        return True
    names = (name_of(call.func) for call in module.calls)
    return any(GUARDS.search(text) for text in (*names, *module.texts))


def review_settings(app: FoundApp, settings: Settings) -> None:
    domains = {host.lstrip(".") for host in _allowed_hosts(settings) if "." in host.lstrip(".")}
    for name, value in settings.values.items():
        used = {node.id for node in ast.walk(value) if isinstance(node, ast.Name)} - {name}
        question = None
        if name in REPLACED or not name.isupper():
            continue
        if old := [other for other in REPLACED if other in used and not (other == "DEBUG" and _is_off(settings))]:
            question = f"it is computed from your {old[0]}, which the site replaces later. Is it right on the site?"
        elif LOCAL.search(text_of(value) or "") or (name in OF_VALKEY and _names_localhost(value)):
            question = "it names localhost or a container. What is its value on the site?"
        elif domains & {host := re.sub(r"^\w+://|[:/].*", "", text_of(value) or ""), host.partition(".")[2]}:
            question = "it names a host of your ALLOWED_HOSTS, which the site replaces. Is it right on the site?"
        elif OWN_ADDRESS.search(name) and _is_fixed_host(name, text_of(value) or ""):
            question = "it names a fixed host, which may be an example or the authors' own. Is it right on the site?"
        elif name != "DATABASES" and isinstance(value, ast.Dict) and any(map(SQLITE_FILE.search, texts_in(value))):
            question = "it names a database in a file, which servers do not share. Can it use PostgreSQL or Valkey?"
        elif name in ("CACHES", "CHANNEL_LAYERS", "SESSION_ENGINE") and any(map(UNSHARED.search, texts_in(value))):
            question = "it keeps its data on one server, and the others miss each change. Can it use Valkey?"
        if question:
            entry = app.account.declare("setting", name, settings.source(name))
            entry.ask(f"{question} Set it in colonnade_settings.py", Risk.FAILURE)
    # 25 is Django's default, and no sign of a mail server.
    if settings.default("EMAIL_PORT") not in (None, "25"):
        open_mail_port(app, "EMAIL_PORT", settings.default("EMAIL_PORT") or "", settings.source("EMAIL_PORT"))
    _review_debug(app, settings)
    for module in settings.chain:
        if module.path.stem in DEVELOPERS:
            question = "colonnade_settings.py imports it, and its name says that it is for development. Is that right?"
            app.account.declare("setting", module.name, settings.path_of(module)).ask(question, Risk.FAILURE)
        for name in _missing_imports(module):
            entry = app.account.declare("file", f"{name.replace('.', '/')}.py", settings.path_of(module))
            entry.ask("the settings import it, and it does not exist. Is there an example to copy?", Risk.FAILURE)


def _is_fixed_host(name: str, value: str) -> bool:
    """Return whether the value names a host of the old deployment. A mail server is another party's on every site."""
    return bool(PLACEHOLDER.search(value) or (HOST_NAME.match(value) and name != "EMAIL_HOST"))


def ask_about_subdomains(app: FoundApp, settings: Settings, modules: tuple[Module, ...]) -> None:
    """Ask whether the app needs subdomains, since the settings for the site allow only the names of `host`."""
    hosts = _allowed_hosts(settings)
    has_several = "*" in hosts or any(host.endswith(".") for host in hosts)
    if any(map(SUBDOMAINS.fullmatch, hosts)) or (has_several and any(map(_reads_subdomain, modules))):
        question = "it has subdomains, and the site one name. Does the app need them? Then add them to host"
        app.account.declare("setting", "ALLOWED_HOSTS", settings.source("ALLOWED_HOSTS")).ask(question, Risk.FAILURE)


def _allowed_hosts(settings: Settings) -> list[str]:
    return list(texts_in(settings.values["ALLOWED_HOSTS"])) if "ALLOWED_HOSTS" in settings.values else []


def _reads_subdomain(module: Module) -> bool:
    names = (name_of(node) for node in module.nodes if isinstance(node, ast.Name | ast.Attribute))
    return any(re.search(r"(?i)subdomain|^(ROOT_HOSTCONF|TENANT_MODEL)$", name) for name in names)


def _is_off(settings: Settings) -> bool:
    """Return whether DEBUG is off already, or comes from a variable that the spec turns off.

    Other variables may have to be set for that.
    """
    value = settings.values.get("DEBUG")
    if value is None:
        return True
    if any(map(DEBUG.fullmatch, texts_in(value))):
        # The spec's value is "0" or "false", and this takes only one spelling for off.
        return not re.search(r"!=| not in ", ast.unparse(value))
    return not re.search(r"^True$|^not | is None\b| not in |!=", ast.unparse(value))


def _review_debug(app: FoundApp, settings: Settings) -> None:
    nodes = (node for module in settings.chain for node in module.nodes)
    tests = (node.test for node in nodes if isinstance(node, ast.If))
    if not _is_off(settings) and any(re.search(r"\bDEBUG\b", ast.unparse(test)) for test in tests):
        question = (
            "it is on while your settings branch on it, and the site turns it off later. What turns it off there?"
        )
        app.account.declare("setting", "DEBUG", settings.source("DEBUG")).ask(question, Risk.FAILURE)


def _names_localhost(value: ast.expr) -> bool:
    """Return whether a setting names a service on localhost. Defaults of variables do not count."""
    items = [item for node in ast.walk(value) if isinstance(node, ast.Dict) for item in node.values]
    items += [node.elts[0] for node in ast.walk(value) if isinstance(node, ast.Tuple) and node.elts]
    return any(LOCAL.search(text := text_of(item) or "") or re.match(r"redis(://redis\b|$)", text) for item in items)


def _missing_imports(module: Module) -> Iterator[str]:
    """Yield the project's own modules that are imported and do not exist.

    An import below `if` is optional, as is an import whose error is ignored.
    """
    tried = (node for node in module.tree.body if isinstance(node, ast.Try))
    fatal = (inner for node in tried if any(STOPS.search(ast.unparse(h)) for h in node.handlers) for inner in node.body)
    for node in (node for node in (*module.tree.body, *fatal) if isinstance(node, ast.ImportFrom)):
        name = absolute(module, node)
        path = module.folder / name.replace(".", "/")
        is_own = node.level or ("." in name and (module.folder / name.partition(".")[0]).is_dir())
        if name and is_own and not path.is_dir() and not path.with_suffix(".py").is_file():
            yield name
