"""Looks at the servers after a step, until the invariants hold or the site has had enough time."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field
from time import monotonic, sleep, strftime

from tests.lab.life import domains, invariants
from tests.lab.life.load import Load, request
from tests.lab.life.model import Site
from tests.lab.life.project import host
from tests.lab.life.shell import Shell
from tests.lab.visitor_ledger import disagreements

# Seconds. Alerts end in less, and so does the wait of a job whose last run was lost with its server.
PATIENCE = 240
# For an invariant that the step before has broken. A job is due in less.
LITTLE_PATIENCE = 30
PAUSE = 2
Problems = dict[str, Iterable[str]]
"""By the name of the invariant."""
Check = Callable[[], Problems]


class Violation(AssertionError):
    def __init__(self, problems: Problems) -> None:
        self.invariants = set(problems)
        lines = [f"{name}: {problem}" for name, texts in problems.items() for problem in list(texts)[:6]]
        super().__init__("\n".join(lines))


def problems_of(check: Check) -> Problems:
    try:
        return {name: problems for name, texts in check().items() if (problems := list(texts))}
    except ConnectionError as error:
        return {"reachable": [str(error)]}


@dataclass
class Observer:
    shell: Shell
    load: Load
    site: Site
    began: float
    """When the step began, in seconds since 1970. The machines have this computer's clock."""
    ended: float
    """When its last command ended."""
    broken: Collection[str] = ()
    """The invariants that the step before has broken."""
    seen: invariants.Seen = field(default_factory=dict)
    """What the last look has shown."""
    problems: Problems = field(default_factory=dict)

    def require(self, *checks: Check, patience: float = 0) -> None:
        """Repeat each check until it has passed once, and add to `problems` what the last try of the others has shown.

        The checks take turns, so that their waits overlap.
        """
        began = monotonic()
        while failed := {check: problems for check in checks if (problems := problems_of(check))}:
            left = {name: texts for problems in failed.values() for name, texts in problems.items()}
            if monotonic() - began >= min(patience, LITTLE_PATIENCE if set(left) <= set(self.broken) else patience):
                self.problems |= left
                return
            checks = tuple(failed)
            self.shell.append("life.log", f"{strftime('%T')} waits: {[texts[0] for texts in left.values()]}")
            sleep(PAUSE)

    def look(self, *parts: str) -> invariants.Seen:
        self.seen = self.shell.look(self.site.up, self.began, *parts)
        return self.seen

    def started_workers(self) -> Problems:
        return {"workers": invariants.started_workers(self.site, self.look("programs"))}

    def serving(self) -> Problems:
        wrong_answers = list(self._wrong_answers())
        if wrong_answers:
            self._read_status()
        return {"serves": wrong_answers}

    def _wrong_answers(self) -> Iterator[str]:
        for app in self.site.running:
            name = f"{app.name} {app.live}"
            for page, expected in {"health": name, "schema": name, "static/version.txt": str(app.live)}.items():
                if (answer := request(self.shell, app.name, "GET", page)) != (200, expected):
                    yield f"{page} of {app.name} answers {answer} instead of {expected!r}"
            for kind in ("rows", "files"):
                if not self.load.write(self.shell, app.name, kind):
                    yield f"{app.name} takes no {kind}"

    def running(self, keys: dict[str, tuple[int, str]], most_migrations: int, restarts: dict) -> Problems:
        seen = self.look("programs", "database", "disk")
        return {
            "workers": invariants.programs(self.site, seen, "worker", self.ended),
            "processes": invariants.programs(self.site, seen, "process", self.ended),
            "once": invariants.once(self.site, seen),
            "detached": invariants.detached(self.site, seen, self.ended),
            "old copies": invariants.old_copies(self.site, seen, self.ended),
            "disk": invariants.disk(self.site, seen),
            "restarts": invariants.restarts(seen, restarts, self.began),
            "keys": invariants.secret_keys(self.site, seen, keys),
            "jobs": invariants.jobs(self.site, seen, self.ended),
            "migrations": invariants.migrations(self.site, seen, most_migrations),
        }

    def reported(self) -> Problems:
        if not (document := self._read_status()):
            return {"status": ["status has failed: see life.log"]}
        return {"status": invariants.status(self.site, self.look("database"), document)}

    def _read_status(self) -> dict:
        """Return what `status` prints. If the visitors contradict it, no later look makes up for that."""
        began = monotonic()
        document = json.loads(self.shell.run("colonnade status -e lab -o json", is_step=False).output or "{}")
        if document and (problems := list(disagreements(self.load.visits, document, began, monotonic()))):
            self.problems["visitors"] = problems
        return document

    def alerted(self) -> Problems:
        return {"alerts": invariants.alerts(self.site, self.look("alerts"))}

    def visited(self) -> Problems:
        return {"maintenance": self._wrong_maintenance(), "domains": domains.wrong_answers(self.shell, self.site)}

    def _wrong_maintenance(self) -> Iterator[str]:
        """Ask from a server, because the operator's computer never gets the maintenance page."""
        for app in self.site.running:
            name = host(app.name)
            curl = f"curl -sk -m 15 --resolve {name}:443:{self.shell.site_address} https://{name}/ledger/page"
            page = self.shell.ssh(self.site.up[0], curl).stdout
            if ("Back soon" if app.in_maintenance else f"{app.name} {app.live}") not in page:
                yield f"visitors of {app.name} get {page[:100]!r}"

    def planned(self) -> Problems:
        plan = json.loads(self.shell.run("colonnade plan -e lab -o json", is_step=False).output or "{}")
        if "changes" not in plan:
            return {"plan": ["plan has failed: see life.log"]}
        return {"plan": [f"{change['server']}: {change['action']} {change['target']}" for change in plan["changes"]]}

    def stored(self) -> Problems:
        """The load must have paused."""
        seen = self.look("programs", "database", "files")
        member = self.site.up[0]
        return {
            "data": invariants.data(self.site, seen, self.load.acknowledged),
            "replicas": invariants.replicas(seen),
            "etcd": invariants.etcd(self.site, self.shell.look([member], 0, "etcd")[member]["etcd"]),
        }
