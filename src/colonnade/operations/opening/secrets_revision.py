"""Refuses to change a site that is ahead of the operator.

A secrets file that lacks an applied change would bring former values and revoked passwords back.
This version does not know what a newer version did.
"""

from __future__ import annotations

from colonnade.errors import UserError
from colonnade.model.document_versions import read_document
from colonnade.model.revision import PATH, objection
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.onhost.steps.content import Revisions, read_revisions
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet

HINT = (
    "git pull, and after a conflict in this file: colonnade secrets merge; "
    "if the applied file is lost: colonnade secrets accept-older"
)


async def revision_error(site: Site, vault: Vault, fleet: Fleet) -> UserError | None:
    """Return an error if the secrets file does not descend from the applied file, or None."""
    reason = objection(vault, await revisions(fleet))
    return UserError(site.name, reason, HINT) if reason else None


async def require_newest(site: Site, vault: Vault, fleet: Fleet) -> None:
    if error := await revision_error(site, vault, fleet):
        raise error


async def revisions(fleet: Fleet) -> dict[str, str]:
    """Return the secrets revision of each server that answers. A server has none before its first apply."""

    async def read(remote: Remote) -> Revisions:
        return await ask(remote, read_revisions, path=PATH)

    answers, _ = await fleet.run_on(read)
    for name, answer in answers.items():
        read_document(name, "manifest.json", answer["manifest"])
    return {name: answer["secrets"] for name, answer in answers.items() if answer["secrets"]}
