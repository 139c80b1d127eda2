"""An entry of `[apps.NAME.developers]`: a person who works on one app, and is no operator."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.operator_keys import OperatorKeys

COMMANDS = ("check", "deploy", "rollback", "restart", "releases", "status", "top", "logs", "exec", "run-once")
"""The commands of colonnade that a developer can run."""


@dataclass(frozen=True, slots=True)
class Developer:
    name: str
    ssh_key: str
    """The type and the key, without a comment."""

    @property
    def fingerprint(self) -> str:
        """Returns the SSH key's fingerprint as sshd logs it."""
        return OperatorKeys(self.name, self.ssh_key).fingerprint
