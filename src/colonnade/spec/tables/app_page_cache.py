"""What an app's page cache ignores, in a spec."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.option_values import shaped

Name = Annotated[str, shaped(r"[A-Za-z0-9_.-]+\*?", "a name, or the beginning of a name and *", "_ga*")]


class IgnoredTable(Table):
    """The cookies and headers with which a request may still use the page cache."""

    cookies: tuple[Name, ...] = Field(
        default=(),
        examples=[["_ga*", "_fbp"]],
        description="The cookies that only scripts in the browser read. A GET request with no other cookie uses the "
        "page cache, and reaches the app without these cookies. A name may end in `*`.",
    )
    headers: tuple[Name, ...] = Field(
        default=(),
        examples=[["X-Edge-Trace"]],
        description="The request headers on which no public page depends, such as those that your CDN adds. Never "
        "name a credential. A name may end in `*`.",
    )
