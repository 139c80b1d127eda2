"""Settings that an app reads from files. The spec gives it only variables."""

from __future__ import annotations

import re

from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import CONFIGURATION, ProjectTexts

LOADS = re.compile(r"\bconfig\.from_(pyfile|envvar|file)\(")
PARSES = re.compile(r"\b((json|toml|tomllib)\.load|yaml\.(safe_)?load|ConfigParser)\(")
SETTINGS = re.compile(r"(.*/)?(settings(/\w+)?|config)\.py")
FIXED = re.compile(
    r"""(?im)^(?!.*(\$\{|<%|%env))[ \t"]*[\w.-]*"""
    r"""((ur[li]|host|cache|server|addr)\w*"? *[:=].*\b(localhost|127\.0\.0\.1)\b"""
    r"""|(secret|secret_?key|salt)"? *[:=] *["']?[\w+/-]{8})"""
)
"""A local address or a key that no variable replaces."""
NOT_PRODUCTION = re.compile(r"(?m)^(development|test):.*(\n([ \t].*)?$)*")


def ask_about_settings_files(app: FoundApp, texts: ProjectTexts) -> None:
    for source, text in texts.served.items():
        if CONFIGURATION.fullmatch(source) and FIXED.search(NOT_PRODUCTION.sub("", text)):
            question = "it names localhost or has a key, which is public. Which variables replace these on the site?"
        elif LOADS.search(text) or (SETTINGS.fullmatch(source) and PARSES.search(text)):
            question = "the app reads a file of settings. Is it in the release, with the site's addresses and keys?"
        else:
            continue
        app.account.declare("setting", "configuration file", source).ask(question, Risk.FAILURE)
