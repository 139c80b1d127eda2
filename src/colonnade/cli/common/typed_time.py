"""Times as people type them after `--since` and `--to`."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta

from colonnade.errors import Exit, UserError

AGO = re.compile(r"(\d+)(s|min|h|d)")
SECONDS = {"s": 1, "min": 60, "h": 3600, "d": 86400}
CLOCK = re.compile(r"\d{2}:\d{2}(:\d{2})?")


def parse_time(option: str, text: str, now: datetime) -> datetime:
    """`10min` or `2h` ago, or a time: the last `06:30`, `2026-11-26`, `2026-11-26 06:30`. In UTC.

    It is in the operator's zone, unless it names another, as `2026-11-26 06:30+00:00` does.
    """
    if ago := AGO.fullmatch(text):
        # In UTC, since a clock change may lie between.
        return now.astimezone(UTC) - timedelta(seconds=int(ago[1]) * SECONDS[ago[2]])
    try:
        if not CLOCK.fullmatch(text):
            return datetime.fromisoformat(text).astimezone(UTC)
        today = datetime.fromisoformat(f"{now:%Y-%m-%d} {text}")
        # After midnight, "23:30" is that of yesterday.
        last = today if today <= now.replace(tzinfo=None) else today - timedelta(days=1)
        return last.astimezone(UTC)
    except ValueError:
        hint = 'write 30s, 10min, 2h or 1d ago, or a time: "06:30", "2026-11-26 06:30"'
        raise UserError(option, f'"{text}" is not a valid time', hint, exit_code=Exit.USAGE) from None
