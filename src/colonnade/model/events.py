"""Events as metrics: one series for each, with its time as the value. Commands and servers write them."""

from __future__ import annotations

METRIC = "colonnade_event_timestamp_seconds"
HELP = "When it happened."
LABELS = "kind, subject, text, cause, at"
"""`at` is the time again, so that equal events are different series. Without `server`, which only says who wrote it."""
CAUSE = "cause"
"""The kind of what is no event itself, and explains the next one with the same `subject`."""
CAUSE_ENDED = "cause ended"
"""The kind that takes back unused causes with the same `subject`, whose `text` begins with its own."""
KEPT = "site:event:timestamp"
"""The series in which monitors keep events, also those of a server that is lost or removed."""
DAYS = 30
MOST = 50
"""Of each kind: a worker that runs out of memory again and again pushes out no failover."""
