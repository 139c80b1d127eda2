"""Finds out which site of a pair serves, and opens a session for the other site."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.apply.markers import has_had_database
from colonnade.components.patroni.api import UNIT as PATRONI
from colonnade.components.standby.api import first_site, record_place
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.partner import Partner
from colonnade.onhost.lib.standby_paths import STANDS_BY, TAKEOVER
from colonnade.onhost.steps import takeover_record
from colonnade.onhost.steps.takeover_record import Takeover
from colonnade.operations.session import Session, load_session
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet


def require_partner(session: Session) -> Partner:
    if session.site.partner:
        return session.site.partner
    hint = f'write partner = "production" into {session.loaded.path.stem}.standby.toml: docs/standby.md'
    raise UserError(session.site.name, "has no partner", hint)


def partner_session(session: Session) -> Session:
    """Returns the session of the other site. Both sites have the same secrets."""
    environment = require_partner(session).environment
    return load_session(session.loaded.path, environment, session.operator, needs_code=False)


async def fetch_takeover(session: Session, fleet: Fleet) -> tuple[Takeover | None, UserError | None]:
    """Returns the bucket's record, and the error if the bucket does not say."""
    place = record_place(session.site, session.vault)
    # Every server asks, because only some have a way out before the first apply. The others must not hold this up.
    fetched, errors = await fleet.run_on(lambda remote: ask(remote, takeover_record.fetch, place, 0))
    if not fetched:
        fetched, errors = await fleet.run_on(lambda remote: ask(remote, takeover_record.fetch, place))
    error = None if fetched else next(iter(errors.values()), None)
    hint = "check [backups], and the bucket's provider"
    return takeover_record.newest(*fetched.values()), error and UserError("backups.bucket", error.problem, hint)


async def stands_by(session: Session, fleet: Fleet, actual: Mapping[str, Actual]) -> bool:
    """Returns whether the site stands by. Servers that have had a database know; blank servers ask the bucket."""
    site, markers = session.site, {marker for state in actual.values() for marker in state.markers}
    if STANDS_BY in markers or not (site.partner and actual):
        return STANDS_BY in markers
    if has_had_database(actual) or any(PATRONI in state.manifest["units"] for state in actual.values()):
        if site.partner.is_first and TAKEOVER not in markers:
            problem = f"has a database of its own, and cannot become the standby of {site.partner.name}"
            raise UserError(site.name, f"{problem}; nothing was changed", "give a standby blank servers")
        return False
    in_bucket, error = await fetch_takeover(session, fleet)
    if error:
        raise error
    local = await fleet.run_or_raise(lambda remote: ask(remote, takeover_record.read_local))
    takeover = takeover_record.newest(in_bucket, *local.values())
    return (takeover["serving"] if takeover else first_site(site)) != site.name
