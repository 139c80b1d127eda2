"""Warnings of `check` about receivers whose URL is a secret."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.components.alertmanager.options import AlertsOptions, is_url
from colonnade.model.design import Note
from colonnade.model.site import Site
from colonnade.model.vault import Vault


def secret_url_notes(site: Site, vault: Vault) -> Iterator[Note]:
    """Yields a warning for each secret that should hold a URL and does not. A refusal would stop all commands."""
    for (key, *_), name in site.option(AlertsOptions).secrets:
        value = vault.value(name)
        if key != "smtp" and value is not None and not is_url(value):
            text = f"the secret {name} is no URL, so apply cannot set up alerts.{key}"
            yield Note(
                "warning", f"{text}: expected a value like https://hooks.example.com/…; colonnade secrets set {name}"
            )
