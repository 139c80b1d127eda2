"""Decides whether a secrets file may be applied: every server keeps the revision that was last applied to it."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime

from colonnade.model.vault import Ancestor, Vault

PATH = "/etc/colonnade/secrets-revision"
PER_SECOND = 1_000_000
"""A revision is a Unix time in microseconds. A file without a history has a count of its changes instead."""
FIRST_TIME = 10**15


def revision_text(vault: Vault) -> str:
    """Return the number and a fingerprint of the generated secrets."""
    return f"{vault.revision} {_fingerprint(vault)}\n"


def _fingerprint(vault: Vault) -> str:
    """Returns a short value that identifies the vault's key, rotations and CA."""
    return vault.derive(f"revision/{vault.rotations} {vault.ca_cert}", 8).hex()


def latest_revisions(vault: Vault) -> Ancestor:
    """Return the file's own revision, with the earlier revisions that its history lacks."""
    after_recorded = max((ancestor.revision + 1 for ancestor in vault.ancestors), default=0)
    return Ancestor(min(after_recorded, vault.revision), vault.revision, _fingerprint(vault))


def parse_revision(text: str) -> Ancestor:
    number, fingerprint = text.split()
    return Ancestor(int(number), int(number), fingerprint)


def objection(vault: Vault, texts: Mapping[str, str]) -> str | None:
    """Return why these secrets must not be applied, or None if they descend from what every server has."""
    ancestors = (*vault.ancestors, latest_revisions(vault))
    for server, text in texts.items():
        applied = parse_revision(text)
        if any(_includes(ancestor, applied) for ancestor in ancestors):
            continue
        lacks = f"it lacks {_describe(applied.revision)}, which {server} has"
        if applied.revision > vault.revision:
            return f"the secrets file is older than the last one that was applied: {lacks}"
        return f"the secrets file is not the file that was applied: {lacks}"
    return None


def _includes(ancestor: Ancestor, applied: Ancestor) -> bool:
    """Returns whether the applied revision is one of those that the ancestor stands for."""
    if applied.revision == ancestor.revision:
        return applied.fingerprint == ancestor.fingerprint
    return ancestor.first <= applied.revision < ancestor.revision


def _describe(revision: int) -> str:
    """Names a revision for a message, by its time if it has one."""
    if revision < FIRST_TIME:
        return f"the secrets of revision {revision}"
    return f"the change of {datetime.fromtimestamp(revision // PER_SECOND, UTC):%Y-%m-%d %H:%M} UTC"
