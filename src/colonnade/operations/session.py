"""What every operation begins with: the spec, its secrets, and the operator. Asks no server."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import cached_property
from pathlib import Path

from colonnade.apply.facts import known_facts
from colonnade.design import design, lay_out
from colonnade.model.design import Design
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.observe.visitor_cas import visitor_cas
from colonnade.operations.operator import Operator
from colonnade.spec import Loaded, load
from colonnade.spec.atomic_files import make_parents, rewrite
from colonnade.spec.lab_network import save_lab_host_numbers
from colonnade.spec.secrets.store import open_vault, read_vault

NO_OPERATOR = Operator()


@dataclass(frozen=True)
class Session:
    """A spec with its secrets opened."""

    loaded: Loaded
    vault: Vault
    operator: Operator = NO_OPERATOR

    @property
    def site(self) -> Site:
        return self.loaded.site

    @property
    def ca_path(self) -> Path:
        return self.loaded.state / "ca.crt"

    @cached_property
    def visitor_cas(self) -> str:
        """Returns the CAs that visitors trust, as PEM."""
        return visitor_cas(self.site, self.vault)

    def log(self, text: str) -> None:
        self.operator.log(text)

    def layout(self) -> Layout:
        """Returns the site's layout, with the facts that were measured last. It asks no server."""
        return lay_out(self.site, self.vault, known_facts(self.loaded.state, {}))

    def with_vault(self, vault: Vault) -> Session:
        """Returns a session of the same spec with other secrets."""
        return replace(self, vault=vault).with_ca()

    def with_ca(self) -> Session:
        """Writes the CA's certificate to a file, for curl and browsers."""
        make_parents(self.loaded.state)
        if not self.ca_path.exists() or self.ca_path.read_text() != self.vault.ca_certs:
            self.loaded.state.mkdir(exist_ok=True)
            self.ca_path.touch()
            rewrite(self.ca_path, self.vault.ca_certs.encode())
        return self

    def known_design(self) -> Design:
        """Returns the site's design, with the facts that were measured last. It asks no server."""
        return design(self.site, self.vault, known_facts(self.loaded.state, {}))


def load_session(
    file: Path, environment: str | None, operator: Operator = NO_OPERATOR, *, needs_code: bool = True
) -> Session:
    """Loads the spec, and returns its session."""
    return session_of(load(file, environment, needs_code=needs_code), operator)


def session_of(loaded: Loaded, operator: Operator) -> Session:
    """Reads the secrets of a spec, never changing their file; leaves the CA's certificate for curl."""
    if loaded.is_lab:
        # In the order in which they got their addresses.
        for of_site in (loaded.first, loaded, loaded.partner or loaded):
            save_lab_host_numbers(loaded.first.state, of_site.site)
    # A lab's secrets are not shared, and its machines need them before the first apply.
    is_new_lab = loaded.is_lab and not loaded.secrets_path.exists()
    return Session(loaded, (open_vault if is_new_lab else read_vault)(loaded, datetime.now(UTC)), operator).with_ca()
