"""Follows the journal, and writes its events as metrics. record.json says which lines are events.

It keeps no state: at each start it finds the same events again, with the same labels.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections import defaultdict, deque
from collections.abc import Iterable
from pathlib import Path


def main() -> None:
    settings = json.loads(Path(f"{sys.argv[0]}.json").read_text())
    lines: dict[str, deque[str]] = defaultdict(lambda: deque(maxlen=settings["most"]))
    with subprocess.Popen(journalctl(settings), stdout=subprocess.PIPE) as journal:
        for line in journal.stdout or ():
            if labels := event_of(json.loads(line), settings):
                lines[labels["kind"]].append(as_metric(settings["metric"], labels))
                write(settings, (text for kind in lines.values() for text in kind))
    sys.exit("journalctl has ended")


def journalctl(settings: dict) -> list[str]:
    rules = settings["rules"]
    sources = dict.fromkeys(tuple(f"{name}={value}" for name, value in rule["fields"].items()) for rule in rules)
    matches = [word for source in sources for word in ("+", *source)][1:]
    patterns = "|".join(re.sub(r"\(\?P<\w+>", "(", rule["pattern"]) for rule in rules)
    # Without --merge it follows only this boot.
    options = ["--follow", "--merge", "--no-tail", "--output=json", f"--since=-{settings['days']}d"]
    return ["journalctl", *options, f"--grep={patterns}", *matches]


def event_of(entry: dict, settings: dict) -> dict[str, str] | None:
    """Its labels. journalctl gives a message that is long, or no text, as null or a list."""
    message = entry.get("MESSAGE")
    for rule in settings["rules"] if isinstance(message, str) else ():
        if rule["fields"].items() <= entry.items() and (match := re.search(rule["pattern"], str(message))):
            words = {name: settings["names"].get(word, word) for name, word in match.groupdict().items()}
            labels = {name: text.format(server=settings["server"], **words) for name, text in rule["labels"].items()}
            return {**labels, "at": f"{int(entry['__REALTIME_TIMESTAMP']) / 1e6:.3f}"}
    return None


def as_metric(metric: str, labels: dict[str, str]) -> str:
    pairs = (f"{name}={json.dumps(text, ensure_ascii=False)}" for name, text in labels.items())
    return f"{metric}{{{','.join(pairs)}}} {labels['at']}\n"


def write(settings: dict, lines: Iterable[str]) -> None:
    head = f"# HELP {settings['metric']} {settings['help']}\n# TYPE {settings['metric']} gauge\n"
    part = Path(f"{settings['file']}.part")
    part.write_text(head + "".join(dict.fromkeys(lines)))
    os.replace(part, settings["file"])
