"""Whether a server reaches the mirrors that its packages come from."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.model.diagnostic import Answer, Problem
from colonnade.model.scripts import shell_script

MIRRORS = shell_script("components/base", "unreachable-mirrors")


def read_mirrors(answer: Answer) -> Iterable[Problem]:
    """The command prints what cannot be reached."""
    hosts = sorted({uri.split("/dists/")[0].rpartition("@")[2] for uri in answer.text.split() if ":/" in uri})
    if hosts:
        yield Problem(f"no security fixes: it cannot reach {', '.join(hosts)}", "make `apt-get update` work there")
