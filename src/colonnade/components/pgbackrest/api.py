"""What other code may import of this component."""

from colonnade.components.pgbackrest import COPY_SOCKETS, INFO, KEEP, REHEARSAL_PORT, REHEARSAL_SOCKETS, ROOT
from colonnade.components.pgbackrest.bucket import bucket_access
from colonnade.components.pgbackrest.configuration import (
    BACKUP_CONFIG,
    CONFIG,
    REPOSITORY,
    RESTORES,
    SHEET_KEPT,
    SPOOL,
    STATE,
    bucket_lines,
)
from colonnade.components.pgbackrest.keeper import FULL_DUE
from colonnade.components.pgbackrest.options import (
    AWS,
    PASSPHRASE,
    PUSH_WAL,
    STANZA,
    BackupOptions,
    backup_servers,
    has_own_backups,
    one_server_warning,
    repositories,
)
from colonnade.components.pgbackrest.partner import CONVERT, FOLLOW, PARTNER_CONFIG

__all__ = [
    "AWS",
    "BACKUP_CONFIG",
    "CONFIG",
    "CONVERT",
    "COPY_SOCKETS",
    "FOLLOW",
    "FULL_DUE",
    "INFO",
    "KEEP",
    "PARTNER_CONFIG",
    "PASSPHRASE",
    "PUSH_WAL",
    "REHEARSAL_PORT",
    "REHEARSAL_SOCKETS",
    "REPOSITORY",
    "RESTORES",
    "ROOT",
    "SHEET_KEPT",
    "SPOOL",
    "STANZA",
    "STATE",
    "BackupOptions",
    "backup_servers",
    "bucket_access",
    "bucket_lines",
    "has_own_backups",
    "one_server_warning",
    "repositories",
]
