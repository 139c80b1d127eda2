"""The site's secrets. Passwords are derived, not stored: see docs/design/secrets.md."""

from __future__ import annotations

import base64
import hashlib
import hmac
from dataclasses import dataclass, field
from typing import NamedTuple


@dataclass(frozen=True, slots=True)
class Login:
    """A user name and its password."""

    user: str
    password: str = field(repr=False)


class Ancestor(NamedTuple):
    """Revisions that a secrets file has had: `first` to `revision`. The fingerprint belongs to `revision`."""

    first: int
    revision: int
    fingerprint: str


@dataclass(frozen=True)
class Vault:
    """One random key from which every generated secret follows, the CA, and the values the user has set."""

    site_key: bytes = field(repr=False)
    """32 random bytes."""
    ca_key: str = field(repr=False)
    """PEM, PKCS #8."""
    ca_cert: str
    """PEM."""
    values: tuple[tuple[str, str], ...] = field(default=(), repr=False)
    also: Vault | None = field(default=None, repr=False)
    """While secrets are rotated: the other secrets that daemons accept, before and after clients change over."""
    rotations: tuple[tuple[str, int], ...] = ()
    """How often the password of a purpose was rotated alone."""
    site_rotations: int = 0
    """How often all secrets were rotated together."""
    secret_key_length: int = field(default=32, kw_only=True)
    """Of the SECRET_KEY of each app whose spec names no length."""
    kept: tuple[tuple[str, str], ...] = field(default=(), repr=False, kw_only=True)
    """Passwords by purpose that an earlier site key has given."""
    former: tuple[tuple[str, str], ...] = field(default=(), repr=False)
    """Passwords by purpose that are accepted for some time after their rotation."""
    revision: int = 0
    """Grows with each change of the secrets; the servers keep the revision that was applied last."""
    ancestors: tuple[Ancestor, ...] = field(default=(), repr=False, compare=False, kw_only=True)
    """The revisions that the secrets file descends from. No design depends on them."""

    shared_ca: bool = False
    """A site from before its clients had CAs of their own: one CA signs all, until it is replaced."""

    @property
    def ca_certs(self) -> str:
        """Returns the CA's certificate as PEM, or both certificates during its rotation."""
        return "".join(dict.fromkeys((self.ca_cert, *([self.also.ca_certs] if self.also else []))))

    def derive(self, purpose: str, length: int = 32) -> bytes:
        """Returns `length` bytes that only this site's key and this purpose give (HMAC-SHA256 in counter mode)."""
        blocks = (
            hmac.digest(self.site_key, f"{purpose}/{counter}".encode(), hashlib.sha256)
            for counter in range(-(-length // 32))
        )
        return b"".join(blocks)[:length]

    @property
    def authorities(self) -> str:
        """Returns a digest of the CAs that are trusted now, which changes whenever they do."""
        return hashlib.sha256(self.ca_certs.encode()).hexdigest()[:16]

    def password(self, purpose: str) -> str:
        """Derives a password of 192 bits that is safe in URLs and in every configuration language used here."""
        if kept := dict(self.kept).get(purpose):
            return kept
        number = dict(self.rotations).get(purpose, 0)
        # No purpose has a # of its own.
        rotated = f"{purpose}#{number}" if number else purpose
        text = base64.urlsafe_b64encode(self.derive(f"password/{rotated}", 24)).decode()
        # To HAProxy and to every command line a hyphen in front would be an option.
        return f"A{text[1:]}" if text.startswith("-") else text

    def passwords(self, purpose: str) -> tuple[str, ...]:
        """Returns every password that a daemon accepts for the purpose. The password that clients use comes first."""
        others = self.also.passwords(purpose) if self.also else ()
        former = (password for name, password in self.former if name == purpose)
        return tuple(dict.fromkeys((self.password(purpose), *others, *former)))

    def secret_keys(self, app: str, length: int | None = None) -> list[str]:
        """Returns the app's SECRET_KEY, and then its fallbacks. A long key follows from the short key."""
        keys, is_long = self.passwords(f"app/{app}/secret_key"), (length or self.secret_key_length) == 64
        return [hashlib.sha256(key.encode()).hexdigest() if is_long else key for key in keys]

    def login(self, user: str, purpose: str) -> Login:
        """Returns a user name and its password.

        Each rotation gives another name, for daemons with one password a user.
        """
        number = dict(self.rotations).get(purpose, 0) + self.site_rotations
        return Login(f"{user}-{number + 1}" if number else user, self.password(purpose))

    def logins(self, user: str, purpose: str) -> tuple[Login, ...]:
        """Returns every login that a daemon accepts. The login that clients use comes first."""
        others = self.also.logins(user, purpose) if self.also else ()
        return tuple(dict.fromkeys((self.login(user, purpose), *others)))

    def value(self, name: str) -> str | None:
        """Returns a secret that the user has set, or None."""
        return dict(self.values).get(name)
