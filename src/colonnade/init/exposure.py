"""Signs that strangers could get into an app: it has no login, or its key has a public default."""

from __future__ import annotations

import re

from colonnade.init import questions
from colonnade.init.environment import NOT_SET
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts, first_source
from colonnade.init.questions import Risk

NO_LOGIN = re.compile(
    r"(?i)\b(has no|does(n't| not) (have|include|provide)( any)?|no built-in)( built-in| user)? authentication"
    r"|\bnot require any (form of )?authentication|\b(not|never) (be )?exposed? (\w+ )?(to|on) the (public )?internet"
    r"""|\b(enable_?auth\w*|auth\w*_?enabled?)["']? *[:=] *["']?false\b"""
)
OWN_KEY = re.compile(r"(\w+_)?((JWT|SESSION|COOKIE|ENCRYPTION|SIGNING|\w*AUTH|APP)_SECRET(_KEY)?|ENCRYPTION_KEY|SALT)")


def ask_about_exposure(app: FoundApp, texts: ProjectTexts) -> None:
    if source := first_source(NO_LOGIN, texts.instructions | texts.code):
        app.account.declare("setting", "login", source).ask(questions.NO_LOGIN)
    for entry in (entry for entry in app.account.entries if entry.detail == NOT_SET and OWN_KEY.fullmatch(entry.name)):
        if entry.name not in (*app.env, *app.secrets) and "OAUTH" not in entry.name:
            entry.ask(questions.no_secret(entry.name, app.secrets, Risk.REVIEW))
