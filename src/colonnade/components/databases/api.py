"""What other code may import of this component."""

from colonnade.components.databases import APPLY, READ_DUMP
from colonnade.components.databases.roles import EXTENSIONS, SQL, roles_sql
from colonnade.components.databases.session_watch import SESSION_WATCH
from colonnade.onhost.programs.databases.read_dump import LEFT_OUT, REFUSED

__all__ = ["APPLY", "EXTENSIONS", "LEFT_OUT", "READ_DUMP", "REFUSED", "SESSION_WATCH", "SQL", "roles_sql"]
