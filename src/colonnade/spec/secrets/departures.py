"""What the secrets file remembers of the removal of an operator. Pure."""

from __future__ import annotations

from colonnade.model.operator_keys import OperatorKeys
from colonnade.spec.secrets.contents import Contents, Departure, KeyChoice
from colonnade.spec.secrets.history import newer


def begin(
    contents: Contents, leaver: OperatorKeys, *, had_access: bool, secret_key: KeyChoice | None = None
) -> Contents:
    """Drop the operator's key, and note which generated secrets the operator knows.

    A removal that has begun stays as it is, unless the operator could still read the file or log in.
    """
    if _departure(contents, leaver) and not had_access and leaver.secrets_key not in contents.operators:
        return contents
    known = max(root.site_rotations for root in (contents.root, contents.also) if root)
    departure = Departure(
        name=leaver.name, ssh_key=leaver.ssh_key, secrets_key=leaver.secrets_key, knows=known, secret_key=secret_key
    )
    others = tuple(other for other in contents.departures if other.keys != leaver)
    operators = {key: name for key, name in contents.operators.items() if key != leaver.secrets_key}
    return newer(contents.model_copy(update={"operators": operators, "departures": (*others, departure)}))


def knows_secrets(contents: Contents, leaver: OperatorKeys) -> bool:
    """Return whether the generated secrets are still those that the operator knows."""
    departure = _departure(contents, leaver)
    return departure is None or contents.root.site_rotations <= departure.knows


def key_choice(contents: Contents, leaver: OperatorKeys) -> KeyChoice | None:
    """Returns what an earlier run of this removal was told to do with the apps' SECRET_KEYs."""
    departure = _departure(contents, leaver)
    return departure.secret_key if departure else None


def finish(contents: Contents, leaver: OperatorKeys) -> Contents:
    """Marks the operator's removal as finished."""
    finished = (
        departure.model_copy(update={"finished": True}) if departure.keys == leaver else departure
        for departure in contents.departures
    )
    return contents.model_copy(update={"departures": tuple(finished)})


def _departure(contents: Contents, leaver: OperatorKeys) -> Departure | None:
    """Returns the record of this operator's removal, or None."""
    return next((departure for departure in contents.departures if departure.keys == leaver), None)
