"""Ends sessions of PostgreSQL. Every guard that may meet a writing session builds its statement here.

A commit is on the primary's disk before it waits for a replica. Ending its session then makes the commit visible
instead of rolling it back. A repeated request would find the row and succeed, and a failover could still lose the row.
"""

from __future__ import annotations

# In lower case, since PostgreSQL 17 has respelled some. A commit that waits for the disk notices a signal only in its
# wait for a replica.
COMMITTING = "lower(wait_event) IN ('syncrep', 'walwrite', 'walsync')"


def ending_sessions(pids: str, milliseconds: int = 0) -> str:
    """Returns the statement that ends the sessions that the query `pids` selects, except those that commit.

    The statement has a row for each selected session: `pid` and `has_ended`. It waits so long for each to exit.
    """
    end = f"CASE WHEN {COMMITTING} THEN false ELSE pg_terminate_backend(pid, {milliseconds}) END"
    return f"SELECT pid, {end} AS has_ended FROM pg_stat_activity WHERE pid IN ({pids})"  # noqa: S608 - our own SQL
