"""Runs lives by hand: `python -m tests.lab.life --help`, and docs/contributing/life.md."""

from __future__ import annotations

import argparse
import sys
import tempfile
from itertools import islice, takewhile
from pathlib import Path
from time import monotonic

from tests.lab.life.generator import generate, possible, shorten
from tests.lab.life.lives import life_in, live, with_last_restore
from tests.lab.life.model import Site
from tests.lab.life.observer import PATIENCE, Violation
from tests.lab.life.steps import STEPS, parse_steps
from tests.lab.sites import COMMAND
from tests.promises.releases import check_out, command_of

VERBS = {
    "run": "live the life of a seed",
    "print": "print the steps of a seed, without a lab",
    "replay": "take the steps of a file",
    "shorten": "find fewer steps that fail as those of a file do, with a new lab for each try",
}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.lab.life", description="Test a site's life in the lab.")
    parser.add_argument("verb", choices=VERBS, help="; ".join(f"{verb}: {text}" for verb, text in VERBS.items()))
    parser.add_argument("source", metavar="SEED|FILE")
    parser.add_argument("--steps", type=int, default=1000, help="end after so many steps")
    parser.add_argument("--minutes", type=float, default=60, help="begin no step after this time")
    parser.add_argument("--without", default="", help="steps, keys of apps, interrupt or slow-boot, with commas")
    parser.add_argument("--only", default="", help="leave out all steps but these")
    parser.add_argument("--release", metavar="COMMIT", help="test the colonnade of this commit")
    parser.add_argument("--keep", metavar="FOLDER", type=Path, help="keep the lab; go on with the life in this folder")
    parser.add_argument("--go-on", action="store_true", help="take the next steps also after a step has failed")
    parser.add_argument("--public-ca", action="store_true", help="order certificates from the lab's public CA")
    parser.add_argument("--patience", type=float, default=PATIENCE, help="seconds for processes, jobs and alerts")
    return parser.parse_args()


def new_folder() -> Path:
    return Path(tempfile.mkdtemp(prefix="life-"))


def main() -> None:
    options = parse_arguments()
    without = set(options.without.split(",")) - {""}
    if options.only:
        without |= set(STEPS) - {"create", *options.only.split(",")}
    if options.verb == "print":
        print(*islice(generate(int(options.source), Site(frozenset(without))), options.steps), sep="\n")
        return
    colonnade = command_of(check_out(options.release, new_folder() / "release")) if options.release else COMMAND
    if options.verb == "shorten":
        print_shortened(Path(options.source), without, colonnade)
        return
    deadline = monotonic() + 60 * options.minutes
    folder = options.keep.resolve() if options.keep else new_folder()
    with life_in(folder, without, colonnade, keep=bool(options.keep)) as life:
        life.patience = options.patience
        if not life.steps:
            life.site.has_public_ca = options.public_ca
        number = life.steps[-1].number + 1 if life.steps else 0
        if options.verb == "run":
            # A key that the spec lacks stays out. Which steps to leave out is decided for each run.
            life.site.without = life.site.without - {*STEPS, "interrupt", "slow-boot"} | without
            steps, origin = generate(int(options.source), life.site, number), f"Seed {options.source}"
        else:
            steps, origin = parse_steps(Path(options.source).read_text()), options.source
            steps = [step for step in steps if step.number >= number]
            assert possible(steps, life.site) == steps, f"only these can happen: {possible(steps, life.site)}"
        steps = takewhile(lambda _: monotonic() < deadline, islice(steps, options.steps))
        # A kept life goes on, and a replay has the steps of its file alone.
        if options.verb == "run" and not options.keep:
            steps = with_last_restore(life, steps)
        live(life, steps, origin, go_on=options.go_on)
        print(f"passed: {len(life.steps)} steps")


def print_shortened(file: Path, without: set[str], colonnade: str) -> None:
    def failure(steps):
        """Return the step that fails, and the invariants that it breaks."""
        with life_in(new_folder(), without, colonnade) as life:
            try:
                live(life, steps, str(file))
            except Violation:
                return life.steps[-1], life.broken
        return None

    steps = parse_steps(file.read_text())
    if not (original := failure(steps)):
        sys.exit(f"{file}: these steps pass")
    steps = steps[: steps.index(original[0]) + 1]
    print(*shorten(steps, Site(frozenset(without)), lambda shorter: failure(shorter) == original), sep="\n")


if __name__ == "__main__":
    main()
