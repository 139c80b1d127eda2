"""What the Django settings that an earlier `init` wrote lack. Reads the project on this computer, for `doctor`."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.init.settings_modules import SETTINGS, settings_chain
from colonnade.model.app import App
from colonnade.model.finding import Finding
from colonnade.model.site import Site, is_wildcard
from colonnade.operations.deploy.build.app_servers import SITE_SETTINGS

MODULE = SITE_SETTINGS.removesuffix(".py")
COOKIES = ("SESSION_COOKIE_SECURE", "CSRF_COOKIE_SECURE")
LOGGING = (
    'LOGGING = {"version": 1, "disable_existing_loggers": False, "root": {"handlers": ["site"]}, '
    '"handlers": {"site": {"class": "logging.StreamHandler", "level": "WARNING"}}}'
)


def settings_findings(site: Site) -> Iterator[Finding]:
    for app in site.apps:
        if dict(app.env).get(SETTINGS) == MODULE:
            for problem, lines in _missing_lines(site, app):
                yield Finding("warning", app.spec_name, problem, f"add to {SITE_SETTINGS}, and deploy: {lines}")


def _missing_lines(site: Site, app: App) -> Iterator[tuple[str, str]]:
    """Yield each problem with the Python that ends it. The project's own settings count too."""
    chain = settings_chain(app.path, MODULE)
    if not chain:
        return
    names = {name for module in chain for name in module.values}
    if "LOGGING" not in names:
        yield "Django logs no exception of a view", LOGGING
    if cookies := [name for name in COOKIES if name not in names]:
        yield "Django's cookies are not marked Secure", "; ".join(f"{name} = True" for name in cookies)
    # The site's file replaces the project's ALLOWED_HOSTS.
    texts = set(chain[-1].texts)
    hosts = site.hosts_of(app)
    further = hosts if is_wildcard(hosts[0]) else hosts[1:]
    refused = [host for host in further if not texts & {"DOMAINS", "*", host.removeprefix("*")}]
    if refused:
        allowed, origins = [host.removeprefix("*") for host in refused], [f"https://{host}" for host in refused]
        lines = f"ALLOWED_HOSTS += {allowed}; CSRF_TRUSTED_ORIGINS += {origins}"
        yield f"Django answers 400 under {', '.join(refused)}", lines
