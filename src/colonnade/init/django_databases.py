"""What a Django project loses when the settings for the site replace its DATABASES."""

from __future__ import annotations

import ast
import re
from itertools import islice

from colonnade.init.account import Risk
from colonnade.init.django_files import Settings
from colonnade.init.found_app import FoundApp
from colonnade.init.sources import Module, name_of, text_of

OWN_ENGINE = re.compile(r"(?!django\.)\w+\.([\w.]+\.)?(postg\w+|psycopg\w*)|psqlextra\.backend")


def review_databases(app: FoundApp, settings: Settings, modules: tuple[Module, ...]) -> None:
    """Ask about a second database and about another engine.

    All modules of settings count, since init cannot follow each import.
    """
    others = (module for module in modules if "settings" in module.name and module.path.stem in ("base", "default"))
    chain = (*settings.chain, *others)
    for module in islice(filter(_has_second_database, chain), 1):
        question = "colonnade_settings.py keeps only the default one. Does the app need the others? Then add them there"
        app.account.declare("setting", "DATABASES", settings.path_of(module)).ask(question, Risk.FAILURE)
    engines = ((module, text) for module in chain for text in module.texts if OWN_ENGINE.fullmatch(text))
    for module, engine in islice(engines, 1):
        question = f"colonnade_settings.py has Django's own. Does the app need {engine}? Then set it there"
        app.account.declare("setting", "ENGINE", settings.path_of(module)).ask(question, Risk.FAILURE)


def _has_second_database(module: Module) -> bool:
    table = module.values.get("DATABASES")
    stores = (n for n in module.nodes if isinstance(n, ast.Subscript) and isinstance(n.ctx, ast.Store))
    added = (node.slice for node in stores if name_of(node.value) == "DATABASES")
    return any(text_of(alias) != "default" for alias in (*(table.keys if isinstance(table, ast.Dict) else ()), *added))
