"""Offers Let's Encrypt to a site with public names, and writes the answer into the spec."""

from __future__ import annotations

import json
import sys

from colonnade.cli.common.session import Session, open_session
from colonnade.components.public_certificates.api import CertificateOptions, bought_names
from colonnade.model.site import is_wildcard
from colonnade.operations.operator import Operator
from colonnade.spec import Loaded
from colonnade.spec.atomic_files import rewrite
from colonnade.spec.environments import overlay_path
from colonnade.spec.toml import edit
from colonnade.spec.user_text import read_text

KEYS = ("certificates", "from")
TERMS = "https://letsencrypt.org/repository/"
# RFC 2606, 6761, 6762, 7686, 8375 and 9476, and the endings that ICANN will not delegate.
PRIVATE_ENDINGS = (
    *("example", "example.com", "example.net", "example.org", "invalid", "localhost", "test"),
    *("alt", "arpa", "corp", "home", "internal", "intranet", "lan", "local", "onion", "private"),
)


def is_public(name: str) -> bool:
    """Returns whether a public CA can sign the host name."""
    has_private_ending = any(f".{name}".endswith(f".{ending}") for ending in PRIVATE_ENDINGS)
    return "." in name and not name.rpartition(".")[2].isdecimal() and not has_private_ending


def undecided_names(loaded: Loaded) -> list[str]:
    """Returns the names that Let's Encrypt would sign, if it can sign all of them and the spec names no CA."""
    site = loaded.site
    if loaded.is_lab or ".".join(KEYS) in loaded.values:
        return []
    bought = {name for names in bought_names(site).values() for name in names}
    names = [name for name in site.names if name not in bought]
    needs_dns = any(map(is_wildcard, names)) and not site.option(CertificateOptions).dns
    return names if all(map(is_public, names)) and not needs_dns else []


def choose_authority(loaded: Loaded, operator: Operator, *, may_ask: bool) -> bool:
    """Asks whether the operator accepts the terms of Let's Encrypt. Returns whether the spec has changed.

    `--yes` accepts no contract, so without a question the site keeps its own CA.
    """
    if not (names := ", ".join(undecided_names(loaded))):
        return False
    if not may_ask:
        hint = 'run colonnade apply in a terminal, or write from = "letsencrypt" or "own" in [certificates]'
        operator.log(f"warning: browsers do not trust the certificate of {names}: {hint}")
        return False
    question = f"Get free certificates for {names} from Let's Encrypt, and accept its terms ({TERMS})?"
    authority = json.dumps("letsencrypt" if operator.offer(question) else "own")
    # Both sites of a pair have the same names.
    environment = None if loaded.site.partner else loaded.environment
    path = overlay_path(loaded.path, environment) if environment else loaded.path
    rewrite(path, edit.put(read_text(path), KEYS, authority).encode())
    operator.log(f"wrote from = {authority} in [certificates] of {path.name}: commit that file")
    return True


def with_authority(session: Session, *, yes: bool) -> Session:
    """Returns the session, loaded anew if the operator has now chosen the CA for the site's public names."""
    loaded = session.loaded
    if choose_authority(loaded, session.operator, may_ask=not yes and sys.stdin.isatty()):
        return open_session(loaded.path, loaded.environment)
    return session
