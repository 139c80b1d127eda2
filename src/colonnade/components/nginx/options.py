"""`[web]`: limits of the web servers."""

from __future__ import annotations

from pydantic import Field

from colonnade.components.shared.spec_table import Table

BODY_SIZE = r"^\d+[kmg]?$"
MAX_BODY = "16m"


class NginxOptions(Table):
    max_body: str = Field(
        MAX_BODY,
        pattern=BODY_SIZE,
        description="largest request body, as nginx writes sizes, where an app has none of its own; "
        "when set, apps get bodies as they come",
    )
    timeout: int = Field(
        60, ge=1, le=3600, description="seconds an app may take to answer, where it has no timeout of its own"
    )
    max_headers_kb: int = Field(
        32, ge=8, le=256, description="kB that the headers of a request, or of a response, may have together"
    )
    compress: bool = Field(True, description="compress the text responses of apps with gzip")
    access_log: str = Field(
        "512M", pattern=r"^\d+[KMGT]$", description="disk space for the access log on each web server"
    )

    @property
    def header_buffer_kb(self) -> int:
        """Room for the site's own headers, and to tell a sender that it has passed the limit."""
        return self.max_headers_kb + 16
