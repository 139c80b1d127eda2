"""Refuses a command on a site of another version, or on a site that stands by, unless the command's row allows that."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING

from colonnade.cli.common.session import log, opened
from colonnade.operations.commands import May, find_command

if TYPE_CHECKING:
    from colonnade.remote.fleet import Fleet

# A server that hangs must not hold up a command that could do without it. The site's lock asks for the role again.
SECONDS = 5


async def check_site(words: Sequence[str], fleet: Fleet) -> None:
    """Raises UserError if the command must not run on these servers. Asks each server one question."""
    # Here, not above: most refusals need no SSH.
    from colonnade.apply.read import learn_postgres
    from colonnade.model.site_version import require_same_version
    from colonnade.observe.site_identity import read_identities, server_versions
    from colonnade.observe.standby import partner_in, refusal

    may, identities = find_command(words)[1], await read_identities(fleet, SECONDS)
    if May.OTHER_VERSION not in may and (warning := require_same_version(server_versions(identities))):
        log(f"warning: {warning}")
    if May.OTHER_VERSION not in may:
        records = [answer["postgres"] for answer in identities.values()]
        for loaded in opened:
            await learn_postgres(loaded.site, loaded.state, fleet, records)
    if May.CHANGE_ROLE not in may and (partner := partner_in(identities)):
        if May.ON_STANDBY not in may:
            raise await refusal(fleet, *partner)
        print("note: this site stands by. Its partner {} is reached {}".format(*partner), file=sys.stderr)
