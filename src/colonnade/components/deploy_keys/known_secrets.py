"""Finds the secrets that a developer can read, by noting which ones the app's variables ask for."""

from __future__ import annotations

from dataclasses import dataclass, field, fields, replace

from colonnade.components.app.api import environment
from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.vault import Vault


@dataclass(frozen=True)
class KnownSecrets:
    purposes: set[str] = field(default_factory=set)
    """Of the passwords that the vault derives."""
    names: dict[str, None] = field(default_factory=dict)
    """Of the secrets that an operator has set, in their order."""


@dataclass(frozen=True)
class _NotingVault(Vault):
    asked: KnownSecrets = field(default_factory=KnownSecrets, compare=False)

    def password(self, purpose: str) -> str:
        self.asked.purposes.add(purpose)
        return super().password(purpose)

    def value(self, name: str) -> str | None:
        self.asked.names[name] = None
        return super().value(name)


def known_secrets(layout: Layout, app: App) -> KnownSecrets:
    """Returns what the app's variables and its builds hand to a developer."""
    vault = _NotingVault(**{it.name: getattr(layout.vault, it.name) for it in fields(Vault)})
    environment(replace(layout, vault=vault), app)
    vault.asked.names.update(dict.fromkeys(app.image.build_secrets if app.image else ()))
    return vault.asked
