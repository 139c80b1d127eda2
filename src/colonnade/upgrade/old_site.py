"""A site that an older release has applied, as the entries of `changed_defaults.py` see it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from packaging.version import Version

from colonnade.model.actual import Actual
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.model.spec_history import Values
from colonnade.upgrade.steps.survey import Survey


@dataclass(frozen=True)
class OldSite:
    release: Version
    values: Values
    """What the spec states, by dotted key."""
    layout: Layout
    """Of the spec with today's defaults."""
    actual: Mapping[str, Actual]
    surveys: Mapping[str, Survey]
    """By server."""

    @property
    def site(self) -> Site:
        return self.layout.site

    def states(self, key: str) -> bool:
        """Returns whether the spec gives the dotted key a value, or has keys in a table of that name."""
        return any(stated == key or stated.startswith(f"{key}.") for stated in self.values)
