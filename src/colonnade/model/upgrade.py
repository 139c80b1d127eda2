"""What a plan says about the upgrade of a site to this version of colonnade."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class DefaultChange:
    """A behaviour that the upgrade changes, because the spec leaves it to a default."""

    key: str
    """The dotted key that decides it, such as `apps.web.database.pool`. A spec that states the key is not affected."""
    text: str
    """What is different after the upgrade."""
    old: str = ""
    """The value that keeps the old behaviour, as TOML. Empty if no value does."""
    new: str = ""
    """The value that accepts the change in spite of its `harm`, as TOML. Empty if no value does."""
    harm: str = ""
    """The evidence that the change would harm this site. With it, `apply` refuses."""

    def line(self, value: str) -> str:
        """Returns the line that gives the key a value, and its place: `pool = "session" in [apps.web.database]`."""
        table, _, name = self.key.rpartition(".")
        return f"{name} = {value} in [{table}]" if table else f"{name} = {value}"

    @property
    def keep(self) -> str:
        """Returns the line that keeps the old behaviour, or "" if there is none."""
        return self.line(self.old) if self.old else ""


@dataclass(frozen=True)
class Upgrade:
    """Empty for a site of this version."""

    migrations: tuple[str, ...] = ()
    """The number and the title of each migration that is due."""
    defaults: tuple[DefaultChange, ...] = ()
    interruption: str = ""
    """What visitors may notice besides the effects of the plan's changes."""
