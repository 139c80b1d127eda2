"""Says which keys can log in to this server, and takes an operator's access away."""

from __future__ import annotations

from typing import TypedDict

from colonnade.onhost.lib.answers import Failed
from colonnade.onhost.lib.commands import run
from colonnade.onhost.lib.ssh_keys import files_with_key, home_keys, operator_keys, remove_key
from colonnade.onhost.steps.logins import end_logins, logins_with, own_login, unknown_logins


class ServerAccess(TypedDict):
    """Keys are fingerprints."""

    own_key: str
    """Of the login that asks; empty if the journal does not have it."""
    operators: dict[str, str]
    home_keys: dict[str, str]
    files: list[str]
    """sshd's AuthorizedKeysFile."""


class Revoked(TypedDict):
    files: list[str]
    logins: int
    unknown_logins: int


def read_access(user: str) -> ServerAccess:
    settings = run(["/usr/sbin/sshd", "-T", "-C", f"user={user}"])
    if settings.returncode:
        raise Failed("sshd cannot print its settings", settings.stdout)
    lines = (line.split() for line in settings.stdout.splitlines())
    files = next(words[1:] for words in lines if words and words[0].lower() == "authorizedkeysfile")
    return {
        "own_key": own_login()["key"],
        "operators": operator_keys(user),
        "home_keys": home_keys(user),
        "files": files,
    }


def revoke_key(key: str, user: str) -> Revoked:
    """Removes the key and ends its logins. Returns what there was, after checking that nothing is left."""
    files = remove_key(key, user)
    logins, unknown = logins_with(key), unknown_logins()
    end_logins([*logins, *unknown])
    if files_with_key(key, user) or logins_with(key):
        raise Failed("the key was added again, or has logged in again, while it was removed")
    return {"files": files, "logins": len(logins), "unknown_logins": len(unknown)}
