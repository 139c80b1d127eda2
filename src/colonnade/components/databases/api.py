"""What other code may import of this component."""

from colonnade.components.databases import APPLY, READ_DUMP, SAVED_STATEMENTS, STATEMENTS
from colonnade.components.databases.programs.read_dump import LEFT_OUT, REFUSED
from colonnade.components.databases.roles import EXTENSIONS, SQL, roles_sql

__all__ = [
    "APPLY",
    "EXTENSIONS",
    "LEFT_OUT",
    "READ_DUMP",
    "REFUSED",
    "SAVED_STATEMENTS",
    "SQL",
    "STATEMENTS",
    "roles_sql",
]
