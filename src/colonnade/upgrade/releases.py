"""Tells from the servers' records which release has applied a site. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from packaging.version import Version

from colonnade.model.actual import Actual

FIRST = Version("0.1.0")
"""It recorded no apply. The two releases after it record this number too."""
NEWEST = Version("0.7.0")
"""The one release whose sites upgrade without a failed request."""


def site_release(actual: Mapping[str, Actual]) -> Version | None:
    """Returns the newest release that has finished an apply on a server, or None for a new site."""
    records = [server.manifest.get("last_apply") for server in actual.values() if server.manifest["units"]]
    if finished := [_release(record["colonnade"]) for record in records if record and record["spec"]]:
        return max(finished)
    return FIRST if records and not any(records) else None


def is_from_before(release: str, server: Actual) -> bool:
    """Returns whether neither this release nor a later release has finished an apply on the server."""
    record = server.manifest.get("last_apply")
    return not (record and record["spec"]) or _release(record["colonnade"]) < Version(release)


def _release(version: str) -> Version:
    """Returns the release that a version belongs to: 0.8.0 for 0.8.0.dev0."""
    return Version(Version(version).base_version)
