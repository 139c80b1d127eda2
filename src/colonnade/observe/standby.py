"""Asks the servers whether their site stands by."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.errors import UserError
from colonnade.observe.site_identity import read_identities
from colonnade.onhost.lib.standby_paths import UNFINISHED_TAKEOVER
from colonnade.onhost.steps.site_identity import Identity
from colonnade.onhost.steps.unfinished import read_mark
from colonnade.remote.agent import ask
from colonnade.remote.fleet import Fleet


async def serving_partner(fleet: Fleet) -> tuple[str, str] | None:
    """Returns the partner's name and how a command is aimed at it, or None while the site serves.

    The servers know both, so the answer is also right for a checkout that is behind.
    """
    return partner_in(await read_identities(fleet))


def partner_in(identities: Mapping[str, Identity]) -> tuple[str, str] | None:
    return next((parse_partner(answer["partner"]) for answer in identities.values() if answer["partner"]), None)


def parse_partner(text: str) -> tuple[str, str]:
    name, _, option = text.strip().partition("\n")
    return name, option or "in the partner's environment"


async def require_serving(fleet: Fleet) -> None:
    """Raises UserError, which says where the site is now, if these servers stand by."""
    if partner := await serving_partner(fleet):
        raise await refusal(fleet, *partner)


async def refusal(fleet: Fleet, partner: str, option: str) -> UserError:
    """Returns the error of a site that stands by. During a takeover its partner may not serve either."""
    stages, _ = await fleet.run_on(lambda remote: ask(remote, read_mark, UNFINISHED_TAKEOVER, "cannot be read"))
    if stage := max(filter(None, stages.values()), default=""):
        problem = "a takeover is unfinished, and this site stands by; nothing was changed"
        return UserError("", problem, takeover_command(stage, option))
    return standing_by(partner, option)


def takeover_command(stage: str, partner_option: str) -> str:
    """Returns what finishes a takeover that has left this stage on a site."""
    if stage == "hands-over":
        return f"run take-over {partner_option}; once that site serves: colonnade stand-by"
    return "colonnade take-over"


def standing_by(partner: str, option: str) -> UserError:
    """Returns the error for a command that cannot run on a site that stands by."""
    problem = f"this site stands by, and runs no app and no primary: {partner} serves; nothing was changed"
    return UserError("", problem, f"run the command {option}")
