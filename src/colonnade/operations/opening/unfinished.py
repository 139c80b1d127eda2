"""What an earlier operation has left unfinished. Each keeps its own mark, from which it resumes.

An unfinished removal of a server has none: it is a part of every plan until it is done.
"""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.recovery import UNFINISHED_RECOVERY, UNFINISHED_RESTORE
from colonnade.model.scripts import shell_script
from colonnade.observe.unfinished_changes import mark_scripts, parse_unfinished_changes
from colonnade.onhost.lib.standby_paths import UNFINISHED_TAKEOVER
from colonnade.onhost.steps.candidates import LEASE_PREFIX, LEASES
from colonnade.operations.patch.marks import BEGUN
from colonnade.operations.rotate import texts as rotation_texts
from colonnade.operations.session import Session
from colonnade.remote.fleet import Fleet
from colonnade.remote.texts import read_together
from colonnade.spec.secrets.operators import former_operators
from colonnade.spec.secrets.store import open_contents

READ = shell_script(
    "operations/opening",
    "unfinished",
    RESTORE=UNFINISHED_RESTORE,
    RECOVERY=UNFINISHED_RECOVERY,
    TAKEOVER=UNFINISHED_TAKEOVER,
    PATCH=BEGUN,
    LEASES=f"{LEASES}/{LEASE_PREFIX}",
)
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
    """It finishes the operation."""
    verbs: tuple[str, ...]
    """Those that deal with it themselves."""


async def read_unfinished(session: Session, fleet: Fleet) -> list[Unfinished]:
    """Return the unfinished operations that the answering servers and the secrets file show. Needs the site's lock.

    Also withdraws the candidates of earlier commands: the caller may undrain a server before their leases end.
    """
    texts, app_marks = await read_together(fleet, dict.fromkeys(fleet.remotes, READ), mark_scripts(session.site))
    changes = parse_unfinished_changes(session.site, app_marks)
    marks = ((server, line) for server, text in texts.items() for line in text.splitlines())
    unfinished = list[Unfinished]()
    for server, line in marks:
        kind, _, rest = line.partition(" ")
        if kind == "restore" and rest:
            unfinished.append(Unfinished("a restore", rest, ("restore",)))
        elif kind == "recovery":
            unfinished.append(Unfinished("a recovery", "colonnade recover", ("recover",)))
        elif kind == "takeover" and (partner := session.site.partner):
            command = f"run take-over {partner.option}" if rest == "hands-over" else "colonnade take-over"
            unfinished.append(Unfinished("a takeover", command, ("take-over", "stand-by")))
        elif kind == "patch":
            unfinished.append(Unfinished(f"the patch of {server}", "colonnade patch", ("patch",)))
    unfinished += (Unfinished(change.title, change.command, FINISHED_BY[change.verb]) for change in changes)
    if session.loaded.secrets_path.exists() and (rotation := open_contents(session.loaded).rotation):
        title = f"the rotation of {rotation_texts.name(rotation)}"
        unfinished.append(Unfinished(title, rotation_texts.command(rotation), ("secrets rotate",)))
    for name in (departure.name for departure in former_operators(session.loaded) if not departure.finished):
        # The removal itself applies and rotates.
        command = f"colonnade operators remove {name}"
        unfinished.append(Unfinished(f"the removal of {name}", command, ("apply", "secrets rotate")))
    return list(dict.fromkeys(unfinished))
