"""What most verbs begin with: the spec and its secrets. Asks no server."""

from __future__ import annotations

import json
import os
import sys
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import cached_property
from pathlib import Path
from typing import Any

from colonnade.apply.facts import known_facts
from colonnade.cli.common.given_options import with_given_options
from colonnade.design import design, lay_out
from colonnade.model.design import Design
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.model.vault import Vault
from colonnade.observe.visitor_cas import visitor_cas
from colonnade.spec import Loaded, load
from colonnade.spec.atomic_files import rewrite
from colonnade.spec.environments import LAB
from colonnade.spec.lab_network import save_lab_host_numbers
from colonnade.spec.secrets.store import open_vault, read_vault

# Of 19; the servers' processes have 0.
NICENESS = 10


@dataclass(frozen=True)
class Session:
    """A spec with its secrets opened."""

    loaded: Loaded
    vault: Vault

    @property
    def site(self) -> Site:
        return self.loaded.site

    @property
    def ca_path(self) -> Path:
        return self.loaded.state / "ca.crt"

    @cached_property
    def visitor_cas(self) -> str:
        """The CAs that visitors trust, PEM."""
        return visitor_cas(self.site, self.vault)

    def layout(self) -> Layout:
        """Who offers what to whom, with what was measured last; asks no server."""
        return lay_out(self.site, self.vault, known_facts(self.loaded.state, {}))

    def with_vault(self, vault: Vault) -> Session:
        """The same spec with other secrets."""
        return replace(self, vault=vault).with_ca()

    def with_ca(self) -> Session:
        """Writes the CA's certificate to a file, for curl and browsers."""
        if not self.ca_path.exists() or self.ca_path.read_text() != self.vault.ca_certs:
            self.ca_path.parent.mkdir(parents=True, exist_ok=True)
            self.ca_path.touch()
            rewrite(self.ca_path, self.vault.ca_certs.encode())
        return self

    def known_design(self) -> Design:
        """The design with what was measured last; asks no server."""
        return design(self.site, self.vault, known_facts(self.loaded.state, {}))


def open_session(file: Path, environment: str | None) -> Session:
    """Loads the spec and reads its secrets, never changing their file; leaves the CA's certificate for curl."""
    loaded = load(file, environment)
    if environment == LAB:
        save_lab_host_numbers(loaded.state, loaded.site)
    # A lab's secrets are not shared, and its machines need them before the first apply.
    is_new_lab = environment == LAB and not loaded.secrets_path.exists()
    return Session(loaded, (open_vault if is_new_lab else read_vault)(loaded, datetime.now(UTC))).with_ca()


def lower_priority(session: Session) -> None:
    """In the lab the site runs on this computer: its requests take priority over the operator's commands."""
    if session.loaded.environment == LAB:
        os.nice(max(0, NICENESS - os.nice(0)))


def log(text: str) -> None:
    """Progress and remarks go to standard error; data alone goes to standard output."""
    print(with_given_options(text), file=sys.stderr, flush=True)


def print_json(document: Any) -> None:
    print(json.dumps(document, indent=2, ensure_ascii=False))
