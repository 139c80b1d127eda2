"""The conditions of `logs --grep`, `--level` and `--status`. Servers and the command apply the same. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from os.path import commonprefix

from colonnade.onhost.lib.log_entries import Entry
from colonnade.onhost.lib.log_lines import WARNING
from colonnade.onhost.lib.log_requests import logged_word


@dataclass(frozen=True, slots=True)
class LogFilter:
    """An entry must meet every condition that is set."""

    text: str = ""
    priority: int | None = None
    """This priority, or a more severe one."""
    statuses: tuple[str, ...] = ()
    """The first digits of a request's status: `5`, `404`."""

    def __bool__(self) -> bool:
        return bool(self.text or self.statuses) or self.priority is not None

    def accepts(self, entry: Entry) -> bool:
        if self.priority is not None and entry.priority > self.priority:
            return False
        if self.statuses and not _has_status(entry, self.statuses):
            return False
        return not self.text or self.text in entry.text or any(self.text in line.message for line in entry.lines)

    @property
    def in_access_log(self) -> str:
        """Returns a text that the access log has for every accepted request, so that servers send only those."""
        if self.priority is not None and self.priority <= WARNING:
            return '"status":5'
        if digits := commonprefix(self.statuses):  # noqa: RUF071  digits, not paths
            return f'"status":{digits}'
        return logged_word(self.text)


def _has_status(entry: Entry, statuses: tuple[str, ...]) -> bool:
    # A local proxy's line has no method. The web server may have asked another worker after that line.
    request = entry.request
    return request is not None and bool(request.method) and str(request.status).startswith(statuses)
