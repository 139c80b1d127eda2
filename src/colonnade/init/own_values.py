"""Values of the spec that no file of the project vouches for."""

from __future__ import annotations

import re
from pathlib import Path

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.deployment_files import FOR_DEVELOPERS
from colonnade.init.django import project_settings
from colonnade.init.found_app import FoundApp
from colonnade.init.health import HEALTH
from colonnade.init.project_texts import ProjectTexts, first_source
from colonnade.init.site_values import CACHE, DATABASE, own_prefixes
from colonnade.init.start_scripts import start_script
from colonnade.init.web_app import CALLER

OF_DJANGO = re.compile(r"(python manage\.py|django-admin) (migrate|collectstatic) ")
"""Every project has these, and the settings for the site configure them."""
OF_BUILDPACKS = ("Procfile", "app.json")
SERVED = re.compile(
    r"""(?m)\b(?:gunicorn|uvicorn|daphne|hypercorn|granian)\b.*?[ "']([a-z_][\w.]*):[a-z_]\w*(?=[\s"'(]|$)"""
    r"""|^(?:wsgi-file|module|wsgi_app) *= *["']?([\w./]+)"""
)
FILE = re.compile(r"(?<![^\s=])[\w.][\w./-]*\.(?:py|sh|ini|toml|ya?ml)(?!\S)")
HOST = re.compile(r"([\w-]+):\d|(?:-h|--host)[ =]([\w-]+)")
CADDY_SITE = re.compile(r"\{\$SERVER_NAME\b")
STATED_SETTINGS = re.compile(r"""\bDJANGO_SETTINGS_MODULE["']?[=: ]+["']?([a-z_][\w.]*)""")
PLACE = re.compile(r"^/\w|\w://|\w@\w|^[\w-]+(\.[\w-]+)*\.[a-z]{2,}(:\d+)?$")
"""A path, a URL, a mail address or a host."""
UNHEALTHY = re.compile(r"(?i)\b503\b|service_?unavailable|\bselect 1\b|\b(prisma|db|repo)\.\w")
PREFIX = re.compile(rf"(\w+?_)??(?:{DATABASE}|{CACHE}|SQLALCHEMY|CELERY)")


def ask_about_own_values(app: FoundApp, root: Path, texts: ProjectTexts) -> None:
    evidence = set(texts.deployment) - set(OF_BUILDPACKS if app.image else ())
    for key, command in app.commands.items():
        entries = app.account.used_for(key)
        missing = [name for name in FILE.findall(command) if not app.image and not (root / app.path / name).exists()]
        if missing and "cd " not in command:
            question = f'`{command}` names {missing[0]}, which path = "{app.path}" lacks. What is the command there?'
            app.account.declare("process", key, entries[0].source if entries else app.path).ask(question, Risk.FAILURE)
        elif hosts := [host for host in map("".join, HOST.findall(command)) if host in app.hosts]:
            question = f"its command names the host {hosts[0]}, which the site lacks. What is the command without it?"
            app.account.declare("process", key, entries[0].source if entries else app.path).ask(question, Risk.FAILURE)
        elif not entries or key == "build" or OF_DJANGO.match(command) or evidence & {e.source for e in entries}:
            continue
        elif entries[0].source in OF_BUILDPACKS:
            question = "its command is written for a buildpack. Does the image have that program, in that folder?"
            app.account.declare("process", key, entries[0].source).ask(question, Risk.FAILURE)
        else:
            app.conventions.add(key)
    _ask_about_entry_point(app, root, texts)
    _ask_about_settings(app, texts)
    _ask_about_values(app, root)
    _ask_about_health(app, texts)
    if "SERVER_NAME" in app.env and (source := first_source(CADDY_SITE, texts.deployment)):
        question = 'with a host name, Caddy serves only HTTPS, and the site speaks HTTP to it. Should it be ":80"?'
        app.account.declare("setting", "env.SERVER_NAME", source).ask(question, Risk.FAILURE)


def _ask_about_health(app: FoundApp, texts: ProjectTexts) -> None:
    """Ask about a health page for monitors, which also fails for what is outside of the worker."""
    pages = {source: text for source, text in texts.served.items() if "health" in source.lower()}
    page = app.keys.get("health", "")
    source = first_source(UNHEALTHY, pages) if HEALTH.match(page) else None
    if source or re.search(r"\b(db|database)\b", page):
        question = "the site is down while it fails. Does it answer 200 without the database and without jobs?"
        app.account.declare("setting", page, source or "health").ask(question, Risk.FAILURE)


def _ask_about_entry_point(app: FoundApp, root: Path, texts: ProjectTexts) -> None:
    """Ask if the project serves another module than the spec.

    The source may have several applications, or a module that prepares the one that was found.
    """
    key = next((key for key in ("wsgi", "asgi") if key in app.keys), None)
    if key is None:
        return
    starts = {source: f"{text}\n{start_script(root, source, text)}" for source, text in texts.deployment.items()}
    starts |= {source: text for source, text in texts.code.items() if "gunicorn" in source}
    stated = ((source, "".join(match)) for source, text in starts.items() for match in SERVED.findall(text))
    modules = {re.sub(r"\.py$", "", name).replace("/", "."): source for source, name in stated}
    own = app.keys[key].partition(":")[0]
    if modules and own != CALLER and not any(f".{name}".endswith(f".{own}") for name in modules):
        name, source = next(iter(modules.items()))
        question = f'the project serves the module {name}, and the spec has "{app.keys[key]}". Which is right?'
        app.account.declare("setting", key, source).ask(question, Risk.FAILURE)


def _ask_about_settings(app: FoundApp, texts: ProjectTexts) -> None:
    """Ask if the project deploys with other settings than those that manage.py names."""
    stated = {name: source for source, text in texts.deployment.items() for name in STATED_SETTINGS.findall(text)}
    stated = {name: source for name, source in stated.items() if not FOR_DEVELOPERS.search(name)}
    if app.framework == "Django" and stated and (own := project_settings(app)) not in stated:
        name, source = next(iter(stated.items()))
        question = f"the project deploys with {name}, and colonnade_settings.py imports {own}. Which is right?"
        app.account.declare("setting", "settings", source).ask(question, Risk.FAILURE)


def _ask_about_values(app: FoundApp, root: Path) -> None:
    prefixes = own_prefixes([root.name], app.env)
    for name, value in app.env.items():
        entries, prefix = app.account.used_for(f"env.{name}"), PREFIX.match(name)
        if (
            entries
            and re.search(r"\$\{(DATABASE|VALKEY|REDIS)_", value)
            and prefix
            and (prefix[1] or "") not in prefixes
        ):
            question = "by its name it got the site's database or Valkey. Does it mean that one?"
        elif entries and "${" not in value and PLACE.search(value) and name != "DJANGO_SETTINGS_MODULE":
            question = shared_questions.COPIED
        else:
            continue
        app.account.declare("setting", f"env.{name}", entries[0].source).ask(question)
