"""An entry of `[operators]`."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.onhost.ssh_keys import parse_keys


@dataclass(frozen=True, slots=True)
class OperatorKeys:
    """The public keys of one person, or of one computer. A key that the entry lacks is empty."""

    name: str
    ssh_key: str = ""
    """The type and the key, without a comment."""
    secrets_key: str = ""

    @property
    def fingerprint(self) -> str:
        """Of the SSH key, as sshd logs it."""
        return next(iter(parse_keys(self.ssh_key)), "")

    def shares_a_key(self, other: OperatorKeys) -> bool:
        return any({self.ssh_key, self.secrets_key} & {other.ssh_key, other.secrets_key})
