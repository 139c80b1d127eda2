"""A site runs one version of colonnade. This module compares that version with the running one. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from packaging.version import InvalidVersion, Version

from colonnade.errors import UserError
from colonnade.version import VERSION

# docs/install.md explains URL and COMMIT.
RUN_OTHER_VERSION = "uvx --from git+URL@COMMIT colonnade"


class ServerVersion(NamedTuple):
    """The versions that have begun and finished the last applies of a server. Empty if the server does not say."""

    begun: str
    finished: str


def require_same_version(servers: Mapping[str, ServerVersion], where: str = "") -> str:
    """Raises UserError unless this is the site's version. Returns a warning if some servers lack it, or else "".

    The site's version is the newest that has begun an apply. So one version works on every site, also after an
    interrupted upgrade, and with a server that has missed the upgrade. `servers` are those that have been set up.
    """
    newest = max((server.begun for server in servers.values()), key=_as_version, default=VERSION)
    if newest != VERSION:
        raise _other_version_error(where, newest)
    if behind := [name for name, server in servers.items() if server != (VERSION, VERSION)]:
        return f"the change to colonnade {VERSION} is unfinished on {', '.join(behind)}\n  try: colonnade apply"
    return ""


def _as_version(text: str) -> Version:
    """Returns the version for a comparison. A version that cannot be read is the oldest."""
    try:
        return Version(text)
    except InvalidVersion:
        return Version("0")


def _other_version_error(where: str, of_site: str) -> UserError:
    name = f"colonnade {of_site}" if of_site else "an older colonnade"
    if _as_version(of_site) > Version(VERSION):
        hint = f"install {name}: uv tool install --reinstall git+URL@COMMIT"
    else:
        hint = (
            "upgrade the site, as an operator: colonnade plan, then colonnade apply\n"
            f"       or run the site's own version, as you must to repair a broken site first: {RUN_OTHER_VERSION} …"
        )
    legend = "\n       URL is colonnade's repository, and its CHANGELOG.md names the COMMIT of each release"
    problem = f"the site runs {name}, and this is colonnade {VERSION}; nothing was changed"
    return UserError(where, problem, hint + legend)
