"""The roots of Let's Encrypt's staging CA, which no trust store has. They come from its web site, once."""

from __future__ import annotations

import os
import ssl
from contextlib import suppress
from functools import cache
from pathlib import Path

import certifi

from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.model.site import Site
from colonnade.onhost.lib.files import text_or_empty, write_atomically

SOURCE = "https://letsencrypt.org/certs/staging"
ROOTS = ("letsencrypt-stg-root-x1.pem", "letsencrypt-stg-root-x2.pem", "gen-y/root-ye.pem", "gen-y/root-yr.pem")
SECONDS = 5


def uses_staging(site: Site) -> bool:
    return "//acme-staging-v02.api.letsencrypt.org/" in (site.option(CertificateOptions).directory or "")


@cache
def staging_roots() -> str:
    """Returns the roots as PEM, or nothing if this computer does not have them and cannot fetch them."""
    file = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "colonnade/letsencrypt-staging.pem")
    if roots := text_or_empty(str(file)):
        return roots
    with suppress(OSError, ValueError):
        roots = "".join(_fetch(name) for name in ROOTS)
        file.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(str(file), roots)
    return roots


def _fetch(name: str) -> str:
    """Returns a root, or nothing for a root that is no longer published. Raises OSError or ValueError."""
    # Here, not above: every command imports this module.
    from http import HTTPStatus
    from http.client import HTTPException
    from urllib.error import HTTPError
    from urllib.request import urlopen

    context = ssl.create_default_context(cafile=certifi.where())
    try:
        with urlopen(f"{SOURCE}/{name}", timeout=SECONDS, context=context) as answer:  # noqa: S310  a fixed URL
            text = answer.read().decode("ascii")
    except HTTPError as error:
        error.close()
        if error.code == HTTPStatus.NOT_FOUND:
            return ""
        raise
    except HTTPException as error:
        raise ConnectionError(error) from error
    # This refuses any text that is no certificate.
    context.load_verify_locations(cadata=text)
    return f"\n{text}"
