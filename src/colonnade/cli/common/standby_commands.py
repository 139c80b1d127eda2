"""Which commands work on a site that stands by. All others are refused there, and say where the site is now."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from colonnade.cli.common.verbs import GROUPS

if TYPE_CHECKING:
    from colonnade.remote.fleet import Fleet

WORK = (
    *("check", "plan", "apply", "patch", "status", "doctor", "logs", "events", "dashboard", "alerts test"),
    *("secrets accept-older", "operators remove", "backup sheet"),
)
CHANGE_THE_ROLE = ("stand-by", "take-over")
# A server that hangs must not hold up a command that could do without it. The site's lock asks again.
SECONDS = 5


async def check_role(words: Sequence[str], fleet: Fleet) -> None:
    """Raises UserError if the command needs a site that serves, and the fleet's site stands by."""
    # Here, not above: most refusals need no SSH.
    import asyncio

    from colonnade.observe.standby import serving_partner, standing_by

    command, partner = " ".join(words[: 2 if words[0] in GROUPS else 1]), None
    if command not in CHANGE_THE_ROLE:
        with suppress(TimeoutError):
            partner = await asyncio.wait_for(serving_partner(fleet), SECONDS)
    if partner and command not in WORK:
        raise standing_by(*partner)
    if partner:
        print("note: this site stands by. Its partner {} is reached {}".format(*partner), file=sys.stderr)
