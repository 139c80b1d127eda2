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


def journal(pace: int) -> list[Line]:
    chance, lines = random.Random(1), []
    for number in range(30_000):
        is_failure = number in (45, 55, 29_999) or chance.random() < 0.00005
        for text in TRACEBACK if is_failure else ("INFO fine",):
            lines.append(Line(SINCE + (number - 50) / pace, "", "web@1", INFO, text, str(len(lines))))
    lines.insert(6000, Line(lines[6000].time, "", "haproxy", INFO, REQUEST, "request"))
    return [line for line in lines if line.time >= SINCE]


@pytest.mark.parametrize(
    ("wanted", "most_read"),
    [
        (LogFilter("in pay"), 0.9),
        (LogFilter("'a (b)'", ERROR), 0.9),
        (LogFilter("pay\nKeyError"), 0.9),
        (LogFilter("nowhere"), 0.4),
        (LogFilter(statuses=("5",)), 0.4),
        (LogFilter("fine"), 1.2),
        (LogFilter(priority=ERROR), 1.1),
    ],
)
@pytest.mark.parametrize("pace", [10, 10_000])
@pytest.mark.slow
def test_a_search_sends_whole_entries_once_and_ends_at_the_journals_end(wanted, most_read, pace):
    lines, read_lines = journal(pace), []

    def read(*words: str, is_search: bool = False):
        options = dict(word.partition("=")[::2] for word in words)
        since = float(options.get("--since", f"@{SINCE}")[1:])
        assert since >= SINCE
        until = float(options.get("--until", "@inf")[1:])
        for line in lines[-int(options.get("--lines", 0)) :][:: -1 if "--reverse" in options else 1]:
            if since <= line.time <= until and re.search(options.get("--grep", ""), line.message):
                read_lines.append(line)
                yield line

    sent = list(wanted_lines(read, wanted, SINCE))
    expected = [line for entry in grouped(lines) if entry.records or wanted.accepts(entry) for line in entry.lines]
    assert [line for line in sent if not line.is_mark] == expected
    assert [line.time for line in sent] == sorted(line.time for line in sent)
    assert sent[-1].cursor == lines[-1].cursor
    assert len(read_lines) < most_read * len(lines)
