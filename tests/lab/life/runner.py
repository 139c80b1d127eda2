"""Takes the steps of a life on a site in the lab, and checks the invariants after each."""

from __future__ import annotations

import math
import pickle
import re
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from time import sleep, time

from tests.lab.life.load import Load
from tests.lab.life.model import Site
from tests.lab.life.observer import PATIENCE, Observer, Violation
from tests.lab.life.shell import Ended, Shell
from tests.lab.life.step import AS_COLLEAGUE, COLLEAGUE, Step
from tests.lab.life.steps import STEPS

INTERRUPTED = 130
SAVED = "life.pickle"
CHANGING = sorted({command for entry in STEPS.values() for command in entry.commands})


def finishing_command(command: str, errors: str) -> str | None:
    """Return the command that the error of this command names to finish the work."""
    error = re.split(r"^(?=error: |interrupted: )", errors, flags=re.M)[-1]
    # Words with which a hint goes on after its command.
    hints = re.sub(r"(colonnade .*) (again|first|finishes it)$", r"\1", error, flags=re.M)
    if named := re.search(rf"""colonnade ({"|".join(CHANGING)})( [-\w=]+| "[^"]*")*$""", hints, flags=re.M):
        if not re.search(r" -e lab\b|^colonnade lab ", named[0]):
            raise Violation({"finishes": [f"the error names a command for production: {named[0]}"]})
        needs_yes = "--yes" in command and named[1] in (
            "apply",
            "restore",
            "recover",
            "secrets rotate",
            "scale",
            "operators remove",
        )
        return named[0] + (" --yes" if needs_yes and "--yes" not in named[0] else "")
    return command if re.search(r"\bagain\b", error) else None


@dataclass
class Attempt:
    """How far a step has come. A life that was cut off in a step repeats no command that had ended."""

    began: float = field(default_factory=time)
    commands: list[tuple[str, Ended]] = field(default_factory=list)
    done: int = 0
    """How many of `commands` this run has passed."""

    def run(self, shell: Shell, command: str, interrupt: float = 0) -> Ended:
        if [earlier for earlier, _ in self.commands[self.done : self.done + 1]] != [command]:
            self.commands[self.done :] = [(command, shell.run(command, interrupt))]
        self.done += 1
        return self.commands[self.done - 1][1]


@dataclass
class Life:
    shell: Shell
    site: Site
    load: Load = field(default_factory=Load)
    steps: list[Step] = field(default_factory=list)
    keys: dict[str, tuple[int, str]] = field(default_factory=dict)
    patience: float = PATIENCE
    broken: set[str] = field(default_factory=set)
    """The invariants that the last step has broken."""
    notes: list[str] = field(default_factory=list)
    """What happened in the last step that breaks no invariant."""
    attempt: Attempt = field(default_factory=Attempt)
    is_cut_off: bool = False
    """Whether Ctrl-C has ended the life in the step that follows `steps`."""

    @staticmethod
    def resume(folder: Path) -> Life:
        life = pickle.loads((folder / SAVED).read_bytes())  # noqa: S301
        life.shell.find_machines()
        assert life.shell.addresses, f"the lab of {folder} does not run"
        return life

    def take(self, step: Step) -> None:
        """Raises Violation. The life can go on afterwards, with the model as if the step had passed."""
        before, began, self.notes = self.site, time(), []
        self._begin(step)
        try:
            with self.load.running(self.shell):
                observer = self._run(step)
                self._check(step, observer)
            paused = time()
            observer.require(lambda: {"requests": self.load.failures})
            observer.require(observer.stored, patience=30)
            self._remember(step, [item for look in observer.seen.values() for item in look.get("programs", ())], paused)
            if observer.problems:
                raise Violation(observer.problems)
            self.broken = set()
        except Violation as violation:
            self.site, self.broken = step.result(before), violation.invariants
            self.notes.append(f"FAILED\n{violation}")
            raise
        except KeyboardInterrupt:
            self.site, self.is_cut_off = before, True
            self.steps.pop()
            self.notes.append("cut off")
            raise
        finally:
            (self.shell.folder / SAVED).write_bytes(pickle.dumps(self))
            print(f"{step}: {'; '.join([f'{time() - began:.0f} s', *self.notes])}", flush=True)

    def _begin(self, step: Step) -> None:
        if not self.is_cut_off:
            self.attempt = Attempt()
            self.load.failures.clear()
            self.shell.append("life.steps", str(step))
        self.attempt.done, self.is_cut_off = 0, False
        self.steps.append(step)
        for file in ("life.sh", "life.log"):
            self.shell.append(file, f"\n# {step}")

    def _run(self, step: Step) -> Observer:
        """Run the step's commands. The site must serve at the moment at which they end."""
        before, began = self.site, self.attempt.began
        script = step.script(before)
        # Before the first step no app is visited, so nothing connects until the lab runs.
        apps = {app.name for app in before.running}
        self.load.enter(step.period, apps, {app for app in apps if step.disturbs(before, app)})
        for command in script.before:
            self._require(command)
        if step.by_colleague:
            self._require(f"{COLLEAGUE} pull")
        ended = self._finish(step, script.command)
        if step.by_colleague:
            self._require(f"{COLLEAGUE} push; colonnade events -e lab -n 1 | grep -w colleague")
        self.site = step.result(before, has_failed=ended.status != 0)
        running = {app.name for app in self.site.running}
        self.load.enter(step.period + 1, apps & running, running if step.outage else ())
        output = ended.output + "".join(map(self._require, script.after if ended.status == 0 else ()))
        if step.changes_machines:
            self.shell.find_machines()
        observer = Observer(self.shell, self.load, self.site, began, time(), self.broken)
        self.notes.append(f"commands {observer.ended - began:.0f} s")
        self.load.enter(step.period + 1, running, running if step.outage else ())
        observer.require(observer.serving, patience=step.outage)
        self.load.enter(step.period + 1, running)
        if ended.status == 0 and not re.search(step.expected_output(before), output):
            observer.problems["output"] = [f"expected {step.expected_output(before)} in: {output}"]
        return observer

    def _check(self, step: Step, observer: Observer) -> None:
        if step.awaits_workers:
            observer.require(observer.started_workers)
        if step.changes_site and not (self.site.down or step.leaves_plan):
            observer.require(observer.planned, patience=0 if step.awaits_workers else self.patience)
        # An interrupted command that fails is run anew.
        most_migrations = 2 if step.must_fail and step.interrupt else 1
        running = partial(observer.running, self.keys, most_migrations, step.restarts())
        checks = [observer.reported] if step.changes_site else []
        observer.require(*checks, observer.visited, observer.alerted, running, patience=self.patience)

    def _finish(self, step: Step, command: str) -> Ended:
        """Run the step's command, and after a failure the command that it names."""
        operator = f"{AS_COLLEAGUE} " if step.by_colleague else ""
        ended = self.attempt.run(self.shell, operator + command, step.interrupt)
        if step.interrupt and ended.status == 0:
            self.notes.append("ended before Ctrl-C")
        for _ in range(2 if step.interrupt else 1):
            if self._is_final(step, ended):
                break
            if edits := step.advice(self.site, ended.errors):
                named = command
            else:
                # Python ends by the signal while it loads the program, and has done nothing.
                named = command if ended.status < 0 else finishing_command(command, ended.errors)
                if ended.status != INTERRUPTED:
                    self.notes.append(f"exit status {ended.status}, then: {named}")
            if not named:
                raise Violation({"finishes": [f"{command} has failed, and names no command:\n{ended.errors[-1500:]}"]})
            for edit in edits:
                self._require(edit)
            ended = self.attempt.run(self.shell, operator + named)
        if not self._is_final(step, ended):
            raise Violation({"finishes": [f"the named command has failed too:\n{ended.errors[-1500:]}"]})
        return ended

    def _is_final(self, step: Step, ended: Ended) -> bool:
        if refusal := next(
            (text for text in step.refusals if ended.status and text in ended.errors + ended.output), ""
        ):
            self.notes.append(f"refused: {refusal}")
        return ended.status == 0 or (step.must_fail and ended.status == 1) or bool(refusal)

    def _require(self, command: str) -> str:
        ended = self.attempt.run(self.shell, command)
        if ended.status and finishing_command(command, ended.errors) == command:
            self.notes.append(f"exit status {ended.status}, then again: {command}")
            ended = self.attempt.run(self.shell, command)
        if ended.status:
            raise Violation({"finishes": [f"{command} has failed:\n{ended.errors[-1500:]}"]})
        return ended.output

    def _remember(self, step: Step, programs: list[dict], paused: float) -> None:
        """Write the files that the commands of later steps read: the releases' names, and this moment."""
        # An app whose data was deleted may come back with its former key.
        self.keys = {name: key for name, key in self.keys.items() if name in self.site.apps}
        for program in (program for program in programs if program["app"] in self.site.apps):
            self.keys[program["app"]] = self.site.apps[program["app"]].key, program["key"]
        for name, release in {f"{item['app']}-{item['version']}": item["release"] for item in programs}.items():
            if not (file := self.shell.folder / "releases" / name).exists() or file.read_text().strip() != release:
                self._require(f"mkdir -p releases; echo {release} >releases/{name}")
        # The moment has whole seconds, and no write or deploy is within that second.
        sleep(max(0, math.ceil(paused) - time()))
        self._require(f"mkdir -p moments; date -u +%FT%TZ >moments/{step.number}")
        sleep(math.ceil(time()) - time())
