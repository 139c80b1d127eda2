"""Progress of a transfer: a live line for each server on a terminal, elsewhere one line for all, now and then."""

from __future__ import annotations

from contextlib import suppress

from colonnade.cli.output import live_area
from colonnade.model.progress import TransferProgress
from colonnade.onhost.lib.sizes import format_size
from colonnade.remote.waiting import Pace


class TransferTable:
    """Which bytes each server has, and how many it is to get."""

    def __init__(self) -> None:
        self._bytes: dict[str, tuple[int, int]] = {}
        self._pace = Pace()
        self._is_live = live_area.is_available()

    def on_progress(self, server: str, has: int, of: int) -> None:
        """Notes that the server has `has` of `of` bytes, and shows the progress."""
        is_first = not self._bytes
        self._bytes[server] = has, of
        if self._is_live and is_first:
            live_area.show(self, lambda: as_rows(dict(self._bytes)))
        elif not self._is_live and self._pace.is_due("sent"):
            self._print()

    def _print(self) -> None:
        with suppress(BrokenPipeError):
            live_area.print_progress(as_line(self._bytes))

    def __enter__(self) -> TransferProgress:
        return self.on_progress

    def __exit__(self, *_: object) -> None:
        live_area.remove(self)
        if self._bytes:
            self._print()


def as_line(sent: dict[str, tuple[int, int]]) -> str:
    """Formats the progress of all servers as one line."""
    return "sent: " + ", ".join(f"{server} {share(*counts)}" for server, counts in sent.items())


def as_rows(sent: dict[str, tuple[int, int]]) -> list[str]:
    """Formats the progress as one line for each server."""
    rows = [(f" {'✓' if has >= of else '…'} {server}", share(has, of)) for server, (has, of) in sent.items()]
    return live_area.columns(rows)


def share(has: int, of: int) -> str:
    """Formats how many bytes have arrived, or only the total once all have."""
    return format_size(of) if has >= of else f"{format_size(has)} of {format_size(of)}"
