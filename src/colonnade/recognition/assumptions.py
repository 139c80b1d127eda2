"""Values of the spec that no file of the project vouches for."""

from __future__ import annotations

import re
from pathlib import Path

from colonnade.recognition.account import Risk
from colonnade.recognition.found_app import FoundApp
from colonnade.recognition.project_texts import ProjectTexts
from colonnade.recognition.site_values import CACHE, DATABASE, own_prefixes

OF_DJANGO = re.compile(r"(python manage\.py|django-admin) (migrate|collectstatic) ")
"""Every project has these, and the settings for the site configure them."""
FILE = re.compile(r"(?<![^\s=])[\w.][\w./-]*\.(?:py|sh|ini|toml|ya?ml)(?!\S)")
PLACE = re.compile(r"^/\w|\w://|\w@\w|^[\w-]+(\.[\w-]+)*\.[a-z]{2,}(:\d+)?$")
"""A path, a URL, a mail address or a host."""
PREFIX = re.compile(rf"(\w+?_)??(?:{DATABASE}|{CACHE}|SQLALCHEMY|CELERY)")


def ask_about_assumptions(app: FoundApp, root: Path, texts: ProjectTexts) -> None:
    for key, command in app.commands.items():
        entries = app.account.used_for(key)
        missing = [name for name in FILE.findall(command) if not app.image and not (root / app.path / name).exists()]
        if missing and "cd " not in command:
            question = (
                f'`{command}` names {missing[0]}, which is not in path = "{app.path}". What is the command there?'
            )
            app.account.declare("process", key, entries[0].source if entries else app.framework).ask(
                question, Risk.FAILURE
            )
        elif entries and not OF_DJANGO.match(command) and not any(e.source in texts.deployment for e in entries):
            entries[0].name = key
            entries[0].ask("its command is the framework's usual one, and no file states it. Does it work in this app?")
    _ask_about_values(app, root)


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
            question = "its value is copied, and names a place. Is that right on the site?"
        else:
            continue
        app.account.declare("setting", f"env.{name}", entries[0].source).ask(question)
