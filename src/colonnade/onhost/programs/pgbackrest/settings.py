"""The settings of the programs that every database server has for restores."""

from __future__ import annotations

from typing import TypedDict

FILE = "settings.json"


class Settings(TypedDict):
    stanza: str
    config: str
    """pgBackRest's configuration for this site's own archive."""
    backup_config: str
    partner_config: str | None
    data: str
    bin: str
    packages: list[str]
    """Of the server and the extensions, with `{version}`."""
    sockets: str
    spool: str
    hba: str
    preload: str
    shared_buffers: str
    members: int
    has_uploads: bool
    rehearsal_port: int
    patience: int
    """Seconds for which replay may make no progress."""
    metrics: str
    full_due: str
