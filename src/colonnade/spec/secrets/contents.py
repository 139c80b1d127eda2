"""What a secrets file holds once it is open."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from enum import StrEnum
from typing import Annotated, Any, Literal

from pydantic import BaseModel, ConfigDict, Field

from colonnade.model.operator_keys import OperatorKeys
from colonnade.model.vault import Ancestor, Vault
from colonnade.version import VERSION

NEWEST = 3


class Part(BaseModel):
    """Never changed in place; an error does not show what was read."""

    model_config = ConfigDict(
        frozen=True, val_json_bytes="base64", ser_json_bytes="base64", hide_input_in_errors=True, extra="allow"
    )
    """Fields of a newer colonnade are kept when the file is written again."""

    def __repr_args__(self) -> Iterator[tuple[str | None, Any]]:
        """Leaves fields that are unknown here out of the repr, because they may be secret."""
        return (pair for pair in super().__repr_args__() if pair[0] in type(self).model_fields)


class Root(Part):
    """What every generated secret follows from."""

    site_key: Annotated[bytes, Field(min_length=32, max_length=32)] = Field(repr=False)
    ca_key: str = Field(repr=False)
    ca_cert: str
    shared_ca: bool = False
    """From before clients had CAs of their own, until the CA is rotated."""
    rotations: dict[str, int] = {}
    """How often the password of a purpose was rotated alone."""
    site_rotations: int = 0
    """How often all secrets were rotated together."""
    kept: dict[str, str] = Field(default={}, repr=False)
    """Passwords by purpose that have outlasted the site key from which they were derived."""
    secret_key_length: Literal[32, 64] = 32
    """Set when the file is created, since another length is another SECRET_KEY."""

    def vault(self, values: tuple[tuple[str, str], ...] = ()) -> Vault:
        """Returns the vault of this key and CA, with the user's values."""
        vault = Vault(self.site_key, self.ca_key, self.ca_cert, values, shared_ca=self.shared_ca)
        return replace(
            vault,
            rotations=tuple(sorted(self.rotations.items())),
            site_rotations=self.site_rotations,
            kept=tuple(sorted(self.kept.items())),
            secret_key_length=self.secret_key_length,
        )


class Former(Part):
    """A password that is still accepted for some time after its rotation."""

    purpose: str
    password: str = Field(repr=False)
    until: datetime


class Secret(StrEnum):
    """What can be rotated."""

    DATABASE = "database"
    CACHE = "cache"
    KEY = "key"
    CA = "ca"
    ALL = "all"


class KeyChoice(StrEnum):
    """What a rotation of all secrets does with the apps' SECRET_KEYs."""

    KEEP = "keep"
    REPLACE = "replace"


class Rotation(Part):
    """A rotation whose last step is not known to have reached every server."""

    secret: Secret
    app: str | None = None
    began: datetime
    secret_key: KeyChoice = KeyChoice.REPLACE
    step: Literal["accept", "use", "revoke"] = "accept"
    """accept: daemons accept the new secrets too. use: clients use them. revoke: the old ones end."""


class Departure(Part):
    """The removal of an operator. It stays in the file, so that no spec can bring the keys back."""

    name: str
    ssh_key: str
    secrets_key: str
    knows: int
    """`site_rotations` of the last generated secrets that the operator could read."""
    finished: bool = False
    secret_key: KeyChoice | None = None
    """The choice with which the removal has begun."""

    @property
    def keys(self) -> OperatorKeys:
        return OperatorKeys(self.name, self.ssh_key, self.secrets_key)


class Change(Part):
    """A change of the file. Without `at`, it is the file's beginning, or stands for changes that were not recorded."""

    id: str
    first: int
    revision: int
    fingerprint: str
    """These three are an `Ancestor`."""
    by: str = ""
    at: datetime | None = None


class Stamp(Part):
    """The change that last set or removed a part of the file."""

    change: str
    digest: str = Field(repr=False)
    """Of the part after that change."""


class Contents(Part):
    """Versions 2 and 3 of the file: 3 names the colonnade that wrote it."""

    version: int = NEWEST
    written_by: str = VERSION
    revision: int = 0
    """Grows with each step of a rotation, each change of a value, and each removal of an operator."""
    root: Root
    """What clients use follows from it."""
    also: Root | None = None
    """During a rotation: what daemons accept besides follows from it."""
    rotation: Rotation | None = None
    former: tuple[Former, ...] = ()
    values: dict[str, str] = Field(default={}, repr=False)
    operators: dict[str, str]
    """Names of the people who can open the file, by their public keys."""
    departures: tuple[Departure, ...] = ()
    history: tuple[Change, ...] = ()
    """The oldest first."""
    stamps: dict[str, Stamp] = {}

    def vault(self, now: datetime) -> Vault:
        """Returns the vault as a design needs it at `now` (UTC), without former passwords that have expired."""
        values = tuple(sorted(self.values.items()))
        also = self.also.vault(values) if self.also else None
        former = tuple((secret.purpose, secret.password) for secret in self.former if now < secret.until)
        ancestors = tuple(Ancestor(change.first, change.revision, change.fingerprint) for change in self.history)
        return replace(self.root.vault(values), also=also, former=former, revision=self.revision, ancestors=ancestors)
