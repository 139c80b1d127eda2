"""The table of steps. Each command of colonnade is in a step's `commands`, or in one of the two lists below."""

from __future__ import annotations

from dataclasses import fields

from tests.lab.life.step import Step
from tests.lab.life.steps import data, interruptions, old_copies, placement, releases, resets, servers, spec, team

STEPS: dict[str, type[Step]] = {
    entry.name: entry
    for module in (spec, releases, interruptions, old_copies, servers, data, resets, placement, team)
    for entry in vars(module).values()
    if isinstance(entry, type) and issubclass(entry, Step) and hasattr(entry, "name")
}
ONLY_READ = (
    *("check", "explain", "schema", "plan", "releases", "status", "top", "doctor", "logs", "trace", "dashboard"),
    *("secrets list", "secrets get", "secrets operators", "backup list", "lab ps", "drill list", "events"),
)
LEFT_OUT = {
    "init": "writes a first spec, before the site exists",
    "try": "has a server of its own",
    "secrets pull": "stores values as `secrets set` does",
    "secrets import": "stores values as `secrets set` does",
    "secrets unset": "changes only the secrets file, and no server",
    "secrets key": "changes only the operator's computer",
    "secrets share": "`apply` shares the file with the spec's operators",
    "secrets unshare": "is a part of `operators remove`",
    "secrets accept-older": "undoes a colleague's changes on purpose",
    "alerts test": "needs a receiver, and changes nothing on the site",
    "backup sheet": "records only that the operator has kept the sheet",
    "db follow": "needs a database outside the site",
    "db tunnel": "runs until Ctrl-C; `db reader` logs in along the same way",
    "db copy": "needs a second site",
    "stand-by": "needs a second site; the areas `takeovers` and `standby` are the life of a pair",
    "take-over": "as `stand-by`",
    "db start-jobs": "follows `db copy`",
    "db make-room": "needs a full disk",
    "lab down": "ends the life",
    "lab pause": "drills pause machines, and check more than a life does",
    "lab cut": "drills cut networks, and check more than a life does",
    "lab heal": "follows `lab cut`",
    "drill run": "has its own load and checkers",
}
"""Commands that change something and are no step, with the reason."""
TYPES = {"int": int, "float": float, "str": str, "bool": lambda text: text == "True"}


def parse_steps(text: str) -> list[Step]:
    """Read lines as `str(step)` writes them, such as `7 deploy app=web version=7`. `#` begins a comment."""
    steps = []
    for words in filter(None, (line.partition("#")[0].split() for line in text.splitlines())):
        number, name, *arguments = words
        types = {field.name: TYPES[field.type] for field in fields(STEPS[name])}
        values = dict(argument.split("=") for argument in arguments)
        steps.append(STEPS[name](int(number), **{key: types[key](value) for key, value in values.items()}))
    return steps
