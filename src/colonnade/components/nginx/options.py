"""`[web]`: The limits of the web servers (nginx)."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from colonnade.components.shared.spec_table import Table
from colonnade.model.sizes import SIZE, whole

BodySize = Annotated[str, Field(pattern=SIZE), whole("B", or_zero=True, spellings={"K": "k", "M": "m", "G": "g"})]
MAX_BODY = "16m"


class NginxOptions(Table):
    max_body: BodySize = Field(
        MAX_BODY.upper(),
        validate_default=True,
        description="The size of the largest request body, for apps without their own `max_body`. With any size but "
        "the default, nginx also streams bodies to the apps.",
    )
    timeout: int = Field(
        60,
        ge=1,
        le=3600,
        description="The seconds that an app may take to answer a request, for apps without their own `timeout`.",
    )
    max_headers_kb: int = Field(
        32,
        ge=8,
        le=256,
        description="The kilobytes that all headers of a request, or of a response, may have together.",
    )
    compress: bool = Field(True, description="Whether nginx compresses the apps' text responses with gzip.")
    access_log: Annotated[str, Field(pattern=SIZE), whole("K", or_zero=True)] = Field(
        "512M", description="The most disk space for the access log on each web server."
    )

    @property
    def header_buffer_kb(self) -> int:
        """Returns the size of nginx's header buffer.

        It has room for the site's own headers, and for telling a sender that it has passed the limit.
        """
        return self.max_headers_kb + 16
