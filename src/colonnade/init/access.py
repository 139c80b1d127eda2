"""Apps that are made for a private network. A site is on the internet."""

from __future__ import annotations

import re

from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import ProjectTexts, first_source

STATED = re.compile(
    r"(?i)\b(has no|does(n't| not) (have|include|provide)( any)?|no built-in)( built-in| user)? authentication"
    r"|\bnot require any (form of )?authentication|\b(not|never) (be )?exposed? (\w+ )?(to|on) the (public )?internet"
    r"""|\b(enable_?auth\w*|auth\w*_?enabled?)["']? *[:=] *["']?false\b"""
)
DELETES = re.compile(r"""(?i)\.delete\(\s*["'`]/|["']DELETE["' ]|\bMethodDelete\b|\bHttpDelete\b|@Delete""")
LOGIN = re.compile(
    r"(?i)log_?in|sign_?in\b|jwt|oauth|oidc|bcrypt|argon2|authoriz|bearer|basic_?auth|httpbasic|api.?key"
)
ADVICE = "Should the site be open to all? If not, turn its login on, or add a rule with users to [access]"


def ask_about_login(app: FoundApp, texts: ProjectTexts) -> None:
    if source := first_source(STATED, texts.guides | texts.templates | texts.code):
        question = f"the project says that the app has no login, has it off, or is not for the internet. {ADVICE}"
        app.account.declare("setting", "login", source).ask(question, Risk.EXPOSURE)
    elif (source := first_source(DELETES, texts.code)) and not first_source(LOGIN, texts.code):
        question = f"a request can delete data, and no code checks a login. {ADVICE}"
        app.account.declare("setting", "login", source).ask(question, Risk.FAILURE)
