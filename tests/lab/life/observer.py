"""Looks at the servers after a step, until the invariants hold or the site has had enough time."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from time import monotonic, sleep, strftime

from tests.lab.life import invariants
from tests.lab.life.load import Load, request
from tests.lab.life.model import Site
from tests.lab.life.project import host
from tests.lab.life.shell import Shell

# Seconds. A site heals after a crash in less, also on two busy cores.
PATIENCE = 150
PAUSE = 3
Problems = dict[str, Iterable[str]]
"""By the name of the invariant."""


class Violation(AssertionError):
    def __init__(self, problems: Problems) -> None:
        self.invariants = set(problems)
        lines = [f"{name}: {problem}" for name, texts in problems.items() for problem in list(texts)[:6]]
        super().__init__("\n".join(lines))


@dataclass
class Observer:
    shell: Shell
    load: Load
    site: Site
    began: float
    """When the step began, in seconds since 1970. The machines have this computer's clock."""
    ended: float
    """When its last command ended."""

    def require(self, find_problems: Callable[[], Problems], patience: float = PATIENCE) -> None:
        deadline = monotonic() + patience
        while True:
            try:
                found = {name: list(texts) for name, texts in find_problems().items()}
            except ConnectionError as error:
                found = {"reachable": [str(error)]}
            if not (problems := {name: texts for name, texts in found.items() if texts}):
                return
            if monotonic() >= deadline:
                raise Violation(problems)
            self.shell.append("life.log", f"{strftime('%T')} waits: {[texts[0] for texts in problems.values()]}")
            sleep(PAUSE)

    def look(self, *parts: str) -> invariants.Seen:
        return self.shell.look(self.site.up, self.began, *parts)

    def started_workers(self) -> Problems:
        return {"workers": invariants.started_workers(self.site, self.look("programs"))}

    def serving(self, *, any_version: bool = False) -> Problems:
        return {"serves": self._wrong_answers(any_version)}

    def _wrong_answers(self, any_version: bool) -> Iterator[str]:
        for app in self.site.running:
            pages = {"health": f"{app.name} {app.live}"}
            if not any_version:
                pages |= {"schema": pages["health"], "static/version.txt": str(app.live)}
            for page, expected in pages.items():
                status, body = request(self.shell, app.name, "GET", page)
                if status != 200 or not (body.startswith(app.name) if any_version else body == expected):
                    yield f"{page} of {app.name} answers {status} {body!r} instead of {expected!r}"
            for kind in ("rows", "files"):
                if not any(
                    key.startswith(f"{self.load.period}-") for key in self.load.acknowledged[app.name, kind].copy()
                ):
                    yield f"{app.name} takes no {kind}"

    def running(self, keys: dict[str, tuple[int, str]], most_migrations: int) -> Problems:
        seen = self.look("programs", "database")
        return {
            **self.serving(),
            "workers": invariants.programs(self.site, seen, "worker", self.ended),
            "processes": invariants.programs(self.site, seen, "process", self.ended),
            "keys": invariants.secret_keys(self.site, seen, keys),
            "jobs": invariants.jobs(self.site, seen, self.ended),
            "migrations": invariants.migrations(self.site, seen, most_migrations),
        }

    def reported(self) -> Problems:
        printed = self.shell.run("colonnade status -e lab -o json", is_step=False)
        seen = self.look("database", "alerts")
        return {
            "status": invariants.status(self.site, seen, json.loads(printed.output)),
            "alerts": invariants.alerts(self.site, seen),
            "maintenance": self._wrong_maintenance(),
        }

    def _wrong_maintenance(self) -> Iterator[str]:
        """Ask from a server, because the operator's computer never gets the maintenance page."""
        for app in self.site.running:
            name = host(app.name)
            curl = f"curl -sk -m 15 --resolve {name}:443:{self.shell.virtual_address} https://{name}/ledger/page"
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
