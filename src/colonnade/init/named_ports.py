"""Ports beside the app's own: the firewall closes outgoing ones, and workers cannot share one that they open."""

from __future__ import annotations

import re
from itertools import chain, islice

from colonnade.init import shared_questions
from colonnade.init.account import Risk
from colonnade.init.found_app import FoundApp
from colonnade.init.project_texts import DOCKERFILE, ProjectTexts, Texts, first_source

MAIL = re.compile(r"\w*(SMTP|MAIL|MAILER)_(HOST|SERVER|SERVER_HOST|ADDRESS|RELAY|URL|DSN|PORT)(?<!MAIL_ADDRESS)")
SMTP = re.compile(r"(?i)\bsmtp")
LOOPBACK = re.compile(
    r"(?m)^[^#\n]*\b(?:fastcgi_pass|proxy_pass|server|reverse_proxy) +(?:http://)?(?:127\.0\.0\.1|localhost):(\d+)"
)
LDAP = re.compile(r"(?i)ldap")


def ask_about_ports(app: FoundApp, texts: ProjectTexts, manifests: Texts) -> None:
    """Call it after the variables are listed. Not every app has one for its mail server."""
    named = (entry.source for entry in app.account.entries if MAIL.fullmatch(entry.name))
    mentioned = (
        source for source, text in (texts.guides | texts.templates | texts.served).items() if SMTP.search(text)
    )
    for source in islice(chain(named, mentioned), 0 if app.egress else 1):
        app.account.declare("port", "for mail", source).ask(shared_questions.MAIL, Risk.FAILURE)
    if manifest := first_source(LDAP, manifests):
        question = "does the app use a directory? Then open its port in [firewall] egress"
        app.account.declare("port", "for LDAP", manifest).ask(question)
    if app.image:
        _ask_about_inner_proxy(app, texts.deployment)
    for name in (name for name in app.env if _is_second_port(app, name)):
        for entry in app.account.used_for(f"env.{name}")[:1]:
            app.account.declare("setting", f"env.{name}", entry.source).ask(shared_questions.PORT, Risk.FAILURE)


def _is_second_port(app: FoundApp, name: str) -> bool:
    """Return whether a variable names another port of the app.

    A port with a host beside it belongs to another service.
    """
    prefix, value = name.removesuffix("PORT"), app.env[name]
    has_host = any(re.fullmatch(rf"{re.escape(prefix)}(HOST|SERVER|ADDR)\w*", other) for other in app.env)
    is_known = has_host or MAIL.fullmatch(name) or value in ("80", "443", str(app.image.get("port")))
    return name.endswith("_PORT") and value.isdigit() and not is_known


def _ask_about_inner_proxy(app: FoundApp, deployment: Texts) -> None:
    """Ask about a proxy that runs in the image, whose configuration the Dockerfile names."""
    dockerfiles = "\n".join(text for source, text in deployment.items() if DOCKERFILE.search(source))
    for source, text in deployment.items():
        if source.rpartition("/")[2] in dockerfiles and (port := LOOPBACK.search(text)):
            app.account.declare("port", port[1], source).ask(shared_questions.PORT, Risk.FAILURE)
