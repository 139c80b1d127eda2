"""Makes an older secrets file valid: the way out when the newest one is lost."""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.revision import objection
from colonnade.operations.opening.secrets_revision import revisions
from colonnade.operations.session import Session
from colonnade.remote.fleet import open_fleet
from colonnade.spec.secrets.store import change

WARNING = (
    "The daemons refuse the passwords in this file. The next apply changes them back; requests fail until it is done. "
    "The revoked secrets are valid again: rotate them once more afterwards."
)


async def accept_older(session: Session, *, yes: bool = False) -> None:
    texts = await _revisions(session)
    if objection(session.vault, texts) is None:
        raise UserError(session.site.name, "no server has seen a newer secrets file", "colonnade plan")
    newest = max(int(text.split()[0]) for text in texts.values())
    session.log(WARNING)
    if not yes:
        session.operator.confirm("Go on?")
    change(session.loaded, lambda old: old.model_copy(update={"revision": newest + 1}))
    session.log(f"{session.loaded.secrets_path.name} is the newest now: colonnade apply")


async def _revisions(session: Session) -> dict[str, str]:
    """Return the revision of the secrets on every server. Raises UserError unless all of them answer."""
    async with open_fleet(session.site.servers, session.site.access) as fleet:
        for error in fleet.failures.values():
            raise error
        return await revisions(fleet)
