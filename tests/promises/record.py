"""Prints the record of the release in a folder. scripts/record-release runs it with that release's code."""

from __future__ import annotations

import json
import runpy
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

import colonnade
from colonnade.errors import UserError
from colonnade.spec import load
from tests.promises.specs import documented_specs, write_project
from tests.promises.surface import limits, surface


def record(release):
    if not Path(colonnade.__file__).is_relative_to(release):
        sys.exit(f"expected the code in {release}, got {colonnade.__file__}")
    specs, sites = {}, []
    for name, meanings in documented_specs(release):
        for spec in meanings:
            with suppress(UserError):
                sites.append(load(write_project(spec, Path(tempfile.mkdtemp(dir=release)))).site)
                specs[name] = spec
                break
        else:
            print(
                f"{name} is left out: the release refuses it as tests/promises/specs.py completes it", file=sys.stderr
            )
    vault = runpy.run_path(str(release / "tests/sites.py"))["VAULT"]
    print(json.dumps({"names": surface(sites, vault), "limits": limits(), "specs": specs}))


if __name__ == "__main__":
    record(Path(sys.argv[1]))
