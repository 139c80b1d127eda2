"""A server sends the entries that the command would choose from the whole journal, and reads only a part of it."""

import random
import re

import pytest

from colonnade.onhost.lib.entry_filter import LogFilter
from colonnade.onhost.lib.log_entries import grouped
from colonnade.onhost.lib.log_lines import ERROR, INFO, Line
from colonnade.onhost.steps.search_journal import wanted_lines

TRACEBACK = ("Traceback (most recent call last):", '  File "app.py", line 1, in pay', "KeyError: 'a (b)'")
REQUEST = '{"id":"1","frontend":"https","status":503}'
SINCE = 5.0


def journal() -> list[Line]:
    chance, lines = random.Random(1), []
    for tenth in range(12_000):
        is_failure = tenth in (45, 55, 11_999) or chance.random() < 0.0002
        for text in TRACEBACK if is_failure else ("fine",):
            lines.append(Line(tenth / 10, "", "web@1", INFO, text, str(len(lines))))
    lines.insert(6000, Line(lines[6000].time, "", "haproxy", INFO, REQUEST, "request"))
    return [line for line in lines if line.time >= SINCE]


@pytest.mark.parametrize(
    ("wanted", "most_read"),
    [
        (LogFilter("in pay"), 0.7),
        (LogFilter("'a (b)'", ERROR), 0.7),
        (LogFilter("pay\nKeyError"), 0.7),
        (LogFilter("nowhere"), 0.2),
        (LogFilter(statuses=("5",)), 0.2),
        (LogFilter("fine"), 1.1),
        (LogFilter(priority=ERROR), 1.1),
    ],
)
def test_a_search_sends_whole_entries_once_and_ends_at_the_journals_end(wanted: LogFilter, most_read: float) -> None:
    lines, read_lines = journal(), []

    def read(*words: str, is_search: bool = False):
        options = dict(word.split("=", 1) for word in words)
        since = float(options.get("--since", f"@{SINCE}")[1:])
        assert since >= SINCE
        for line in lines[-int(options.get("--lines", 0)) :]:
            if line.time >= since and re.search(options.get("--grep", ""), line.message):
                read_lines.append(line)
                yield line

    sent = list(wanted_lines(read, wanted, SINCE))
    expected = [line for entry in grouped(lines) if entry.records or wanted.accepts(entry) for line in entry.lines]
    assert [line for line in sent if not line.is_mark] == expected
    assert [line.time for line in sent] == sorted(line.time for line in sent)
    assert sent[-1].cursor == lines[-1].cursor
    assert len(read_lines) < most_read * len(lines)
