"""The metric of when a server was last patched: `patch` writes it, an alert and `doctor` read it."""

from __future__ import annotations

from colonnade.model.textfile import write_command
from colonnade.onhost.lib.metrics import path_of

METRIC = "colonnade_patched_timestamp_seconds"
PATCHED = path_of("patched")
"""When the server last had every update; before that, when it became part of the site."""
OVERDUE_DAYS = 21
"""Three weekly runs."""

MARK_PATCHED = f"""printf '# HELP {METRIC} When the server last had every update; at first, when it was set up.
# TYPE {METRIC} gauge
{METRIC} %s\\n' "$(date +%s)" | {{ {write_command("patched")}; }}"""
"""Shell."""
MARK_FIRST = f"test -e {PATCHED} || {{ {MARK_PATCHED}; }}"
"""The monitors count from then on, so they also notice if no patch is ever run."""
