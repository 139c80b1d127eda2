"""What other code may import of this component."""

from colonnade.components.patroni.configuration import (
    COMMIT_ALONE,
    CONFIG,
    POSTGRES_CLIENTS,
    POSTGRES_PORT,
    REST_PORT,
    pg_hba,
    pg_ident,
    rest_check,
    rest_url,
)
from colonnade.components.patroni.drains import LINK
from colonnade.components.patroni.guards import FAILOVER_SERVICE, cluster_settings, start_command
from colonnade.components.patroni.probes import PRINT_PROGRESS, UNIT, is_unknown, role_of
from colonnade.components.patroni.tools import RESET, ROOT
from colonnade.onhost.programs.patroni.failover import FENCED, FENCED_ITSELF
from colonnade.onhost.programs.patroni.hang_detector import KILLING

__all__ = [
    "COMMIT_ALONE",
    "CONFIG",
    "FAILOVER_SERVICE",
    "FENCED",
    "FENCED_ITSELF",
    "KILLING",
    "LINK",
    "POSTGRES_CLIENTS",
    "POSTGRES_PORT",
    "PRINT_PROGRESS",
    "RESET",
    "REST_PORT",
    "ROOT",
    "UNIT",
    "cluster_settings",
    "is_unknown",
    "pg_hba",
    "pg_ident",
    "rest_check",
    "rest_url",
    "role_of",
    "start_command",
]
