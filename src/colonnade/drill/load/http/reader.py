"""Reads HTTP/1.1 answers from bytes. No I/O.

httptools parses them. h11 takes fifteen times as long for the usual answer, which is most of the processor time that
bench/load.py allows for a whole request.
"""

from __future__ import annotations

from httptools import HttpParserError, HttpParserUpgrade, HttpResponseParser

from colonnade.drill.load.http.answer import Answer

# HAProxy's and nginx's own limit for headers is 16 to 32 kB.
HEAD_LIMIT = 65536


class Reader:
    """Reads one answer after the other. Call `begin` before each. The parser calls the methods `on_…`."""

    def __init__(self) -> None:
        self.begin("GET")

    def begin(self, method: str) -> None:
        """Resets the reader for the answer to a request with this method."""
        self.keeps = True
        """Whether the connection may be used again after the answer."""
        self.begun = False
        """Whether any byte of the answer has come."""
        self._parser, self._bodiless = HttpResponseParser(self), method == "HEAD"
        self._status, self._received, self._is_delimited = 0, 0, False
        self._cookies, self._body = list[str](), bytearray()
        self._answer: Answer | None = None

    def feed(self, data: bytes) -> Answer | None:
        """Takes more bytes, and returns the answer once it is complete. Raises ValueError if they are not HTTP."""
        self._received += len(data)
        self.begun = self._received > 0
        try:
            self._parser.feed_data(data)
        except (HttpParserError, HttpParserUpgrade):
            if not self._answer:
                raise ValueError(f"not HTTP: {data[:40]!r}") from None
            self.keeps = False
        if not self._status and self._received > HEAD_LIMIT:
            raise ValueError("endless headers")
        return self._answer

    def end(self) -> Answer | None:
        """Takes the connection's end, and returns the answer if only that could end its body."""
        if not self._is_delimited:
            self.on_message_complete()
        return self._answer

    def on_message_begin(self) -> None:
        # Bytes beyond the answer.
        self.keeps = not self._answer

    def on_header(self, name: bytes, value: bytes) -> None:
        name = name.lower()
        if name == b"set-cookie":
            self._cookies.append(value.decode("latin-1").strip())
        self._is_delimited |= name in (b"content-length", b"transfer-encoding")

    def on_headers_complete(self) -> None:
        """Notes the status, except that of an interim answer (1xx)."""
        if not self._answer and (status := self._parser.get_status_code()) >= 200:
            self._status, self.keeps = status, self._parser.should_keep_alive()
            if self._bodiless:
                self.on_message_complete()

    def on_body(self, body: bytes) -> None:
        self._body += body
        self.keeps &= not self._answer

    def on_message_complete(self) -> None:
        if self._status and not self._answer:
            self._answer = Answer(self._status, tuple(self._cookies), bytes(self._body))
