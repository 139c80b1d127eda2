"""Converts the old forms of the documents on the operator's computer, each time a document is read. Pure.

A lost site has nothing but these documents and its bucket, so no apply can have converted them before.
"""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import BaseModel, ConfigDict, Field

from colonnade.onhost.lib.document_versions import version_of
from colonnade.spec.secrets.contents import Contents, Root


class FormOne(BaseModel):
    """The secrets file as colonnade wrote it before secrets could be rotated; one operator could open it."""

    model_config = ConfigDict(val_json_bytes="base64", hide_input_in_errors=True)

    site_key: Annotated[bytes, Field(min_length=32, max_length=32)] = Field(repr=False)
    ca_key: str = Field(repr=False)
    ca_cert: str
    values: dict[str, str] = Field(repr=False)
    shared_ca: bool = True

    def migrated(self, operators: dict[str, str]) -> Contents:
        """Converts version 1 of the file to the present form."""
        root = Root(site_key=self.site_key, ca_key=self.ca_key, ca_cert=self.ca_cert, shared_ca=self.shared_ca)
        return Contents(root=root, values=self.values, operators=operators)


def upgraded_state_file(document: dict[str, Any]) -> dict[str, Any]:
    """Returns `facts.json` or `addresses.json` with a table of servers. In version 1 their names were its own keys."""
    return {"servers": document} if version_of(document) == 1 else document
