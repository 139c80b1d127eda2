"""Refuses a command on a site that stands by, unless its row allows that, and says where the site is now."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from colonnade.operations.commands import May, find_command

if TYPE_CHECKING:
    from colonnade.remote.connection import Remote

# A server that hangs must not hold up a command that could do without it. The site's lock asks again.
SECONDS = 5


async def check_role(words: Sequence[str], remotes: Mapping[str, Remote]) -> None:
    """Raises UserError if the command needs a site that serves, and these servers stand by."""
    # Here, not above: most refusals need no SSH.
    from colonnade.observe.standby import refusal, serving_partner
    from colonnade.onhost.lib.time_limit import wait_at_most
    from colonnade.remote.fleet import Fleet

    may, partner = find_command(words)[1], None
    if May.CHANGE_ROLE not in may:
        with suppress(TimeoutError):
            partner = await wait_at_most(serving_partner(Fleet(remotes)), SECONDS)
    if partner and May.ON_STANDBY not in may:
        raise await refusal(Fleet(remotes), *partner)
    if partner:
        print("note: this site stands by. Its partner {} is reached {}".format(*partner), file=sys.stderr)
