"""Finds what earlier operations have left unfinished. Each operation keeps a mark, from which it resumes.

An unfinished removal of a server has no mark: it is a part of every plan until it is done.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from colonnade.model.finding import Finding
from colonnade.model.site import Site
from colonnade.observe.standby import takeover_command
from colonnade.observe.unfinished_changes import (
    changes_of_site,
    read_site_marks,
)
from colonnade.onhost.programs.pgbackrest.keeper import NEW_ARCHIVE
from colonnade.onhost.steps.candidates import LEASE_PREFIX, LEASES
from colonnade.onhost.steps.unfinished import Marks
from colonnade.operations.rotate import texts as rotation_texts
from colonnade.operations.session import Session
from colonnade.operations.standby.situation import Stage
from colonnade.remote.fleet import Fleet
from colonnade.spec.secrets.operators import former_operators
from colonnade.spec.secrets.store import open_contents

# By the verb of an app's unfinished change: the commands that deal with it themselves.
FINISHED_BY = {
    "deploy": ("deploy", "rollback"),
    "rollback": ("deploy", "rollback"),
    "restart": ("restart", "patch"),
    "apply": ("apply", "secrets rotate"),
}


@dataclass(frozen=True)
class Unfinished:
    title: str
    command: str
    """The command that finishes the operation."""
    verbs: tuple[str, ...]
    """The commands that finish or undo the operation, and so need no warning."""
    where: str = ""
    """The names of the servers, or nothing for the whole site."""
    app: str = ""
    is_grave: bool = False
    """Until it is finished, visitors may get no answer, or commits no backup."""
    refuses: tuple[str, ...] = ()
    """The verbs that must wait for it."""

    def __str__(self) -> str:
        return f"{self.title} is unfinished: {self.command}"

    def as_finding(self, site: Site) -> Finding:
        severity, days = ("error", 0) if self.is_grave else ("warning", None)
        return Finding(severity, self.where or site.name, f"{self.title} is unfinished", self.command, days=days)


APPLY = Unfinished("an apply", "colonnade apply", ("apply",))


async def read_unfinished(session: Session, fleet: Fleet) -> list[Unfinished]:
    """Return the unfinished operations that the answering servers and the secrets file show. Needs the site's lock.

    Also withdraws the candidates of earlier commands: the caller may undrain a server before their leases end.
    """
    return _from_marks(session, await read_site_marks(session.site, fleet, f"{LEASES}/{LEASE_PREFIX}*"))


def abandoned(session: Session, marks: Mapping[str, Marks]) -> list[Unfinished]:
    """Returns the unfinished operations on which no command is at work."""
    holders = "".join(of_server["holder"] for of_server in marks.values())

    def is_attended(operation: Unfinished) -> bool:
        return any(f"), {verb}, since " in holders for verb in operation.verbs)

    operations = [operation for operation in _from_marks(session, marks) if not is_attended(operation)]
    # Several commands apply, and an app's own mark says more.
    if marks and not holders and not any(operation.command == APPLY.command for operation in operations):
        _, has_finished = max(of_server["last_apply"] for of_server in marks.values())
        operations += [] if has_finished else [APPLY]
    return operations


def _from_marks(session: Session, marks: Mapping[str, Marks]) -> list[Unfinished]:
    unfinished = list[Unfinished]()
    for server, of_server in marks.items():
        unfinished += _on_server(session.site, server, of_server)
    for change in changes_of_site(session.site, marks):
        verbs, servers = FINISHED_BY[change.verb], ", ".join(change.servers)
        unfinished.append(Unfinished(change.title, change.command, verbs, servers, change.app))
    unfinished += _in_secrets(session)
    return list(dict.fromkeys(unfinished))


def _on_server(site: Site, server: str, marks: Marks) -> Iterator[Unfinished]:
    """Yields the unfinished operations that the marks of one server name."""
    for kind, text in marks["operations"]:
        if kind == "restore" and text:
            title = "the change to a new archive" if text == NEW_ARCHIVE else "a restore"
            yield Unfinished(title, text, ("restore",), is_grave=True)
        elif kind == "recovery":
            yield Unfinished("a recovery", "colonnade recover", ("recover",), is_grave=True)
        elif kind == "takeover" and site.partner:
            command = takeover_command(text, site.partner.option)
            # At this stage the takeover may still replace the database, and visitors are held back.
            refuses = ("deploy", "rollback") if text == Stage.BEGUN else ()
            yield Unfinished("a takeover", command, ("take-over", "stand-by"), is_grave=True, refuses=refuses)
        elif kind == "patch":
            yield Unfinished(f"the patch of {server}", "colonnade patch", ("patch",), server)


def _in_secrets(session: Session) -> Iterator[Unfinished]:
    """Yields an unfinished rotation of secrets, and unfinished removals of operators."""
    if session.loaded.secrets_path.exists() and (rotation := open_contents(session.loaded).rotation):
        title = f"the rotation of {rotation_texts.name(rotation)}"
        yield Unfinished(title, rotation_texts.command(rotation), ("secrets rotate",))
    for name in (departure.name for departure in former_operators(session.loaded) if not departure.finished):
        # The removal itself applies and rotates.
        yield Unfinished(f"the removal of {name}", f"colonnade operators remove {name}", ("apply", "secrets rotate"))
