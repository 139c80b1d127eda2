"""What all tables of the spec have in common."""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict


class Table(BaseModel):
    # Validators are built when first used: most tables are only ever validated as part of the whole spec.
    model_config = ConfigDict(extra="forbid", frozen=True, defer_build=True)
