"""Records each change of a secrets file in the file: see docs/design/secrets.md."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterable
from datetime import UTC, datetime
from hashlib import sha256

from colonnade.model.revision import PER_SECOND, latest_revisions
from colonnade.model.vault import Ancestor
from colonnade.spec.secrets.contents import Change, Contents, Stamp

GENERATED = "generated-secrets"
"""The part that a rotation changes. It also has the fields of a newer colonnade. No value's name has a hyphen."""
OPERATOR = "operator:"
NOT_GENERATED = {"version", "written_by", "revision", "values", "operators", "history", "stamps"}
ABSENT = ""


def digests(contents: Contents) -> dict[str, str]:
    """Return a digest of each part that changes independently: each value, each operator, and all the rest."""
    generated = contents.model_dump(mode="json", exclude=NOT_GENERATED, exclude_defaults=True)
    operators = {OPERATOR + key: name for key, name in contents.operators.items()}
    return {name: _digest(part) for name, part in {**contents.values, **operators, GENERATED: generated}.items()}


def _digest(part: object) -> str:
    """Returns a short hash of a part of the file."""
    return sha256(json.dumps(part, sort_keys=True).encode()).hexdigest()[:16]


def caught_up(contents: Contents) -> Contents:
    """Record the state of a new file, or of a file whose history lacks its last changes. Copies get the same record."""
    last = contents.history[-1] if contents.history else None
    if last and last.revision == contents.revision and not _changed_parts(contents):
        return contents
    change_id = _digest([last.id if last else None, contents.revision, digests(contents)])
    revisions = latest_revisions(contents.vault(datetime.now(UTC)))
    return _with_change(contents, Change(id=change_id, **revisions._asdict()))


def recorded(before: Contents, after: Contents, by: str, now: datetime) -> Contents:
    """Record the change from `before`, which is caught up.

    If the change has raised the revision, the revision becomes a number that no other copy of the file has.
    """
    revision = after.revision
    if revision != before.revision:
        revision = max(revision, int(now.timestamp() * PER_SECOND)) + secrets.randbelow(PER_SECOND)
    elif not _changed_parts(after):
        return after
    fingerprint = latest_revisions(after.vault(now)).fingerprint
    change = Change(id=secrets.token_hex(8), first=revision, revision=revision, fingerprint=fingerprint, by=by, at=now)
    return _with_change(after.model_copy(update={"revision": revision}), change)


def newer(contents: Contents) -> Contents:
    """Raise the revision, so that servers refuse copies without this change once it is applied."""
    return contents.model_copy(update={"revision": contents.revision + 1})


def superseding(contents: Contents, lost: Iterable[Ancestor]) -> Contents:
    """Make the contents a descendant of revisions whose files are lost."""
    changes = tuple(Change(id=secrets.token_hex(8), **ancestor._asdict()) for ancestor in lost)
    revision = max(contents.revision, *(change.revision for change in changes))
    return newer(contents.model_copy(update={"history": (*contents.history, *changes), "revision": revision}))


def _changed_parts(contents: Contents) -> dict[str, str]:
    """Return the digests of the parts that differ from their stamps."""
    present = dict.fromkeys(contents.stamps, ABSENT) | digests(contents)
    stamped = {name: stamp.digest for name, stamp in contents.stamps.items()}
    return {name: digest for name, digest in present.items() if stamped.get(name) != digest}


def _with_change(contents: Contents, change: Change) -> Contents:
    """Appends the change to the history, and stamps the parts that it has changed."""
    stamps = {name: Stamp(change=change.id, digest=digest) for name, digest in _changed_parts(contents).items()}
    return contents.model_copy(update={"history": (*contents.history, change), "stamps": contents.stamps | stamps})
