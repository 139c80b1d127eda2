"""How much sooner a lab site of one server serves than one of three. Both are temporary."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import Iterable
from pathlib import Path
from time import monotonic

from bench.command import colonnade
from bench.growth import APP
from bench.lab_site import await_serving
from bench.row import Row, at_most, skipped

TARGET = "`lab up` of one server against three"


def one_against_three(spec: Path) -> Iterable[Row]:
    if os.geteuid() != 0:
        yield skipped(TARGET, "the lab needs root")
        return
    # The first fills the caches of the build.
    _, one, three = (_seconds_to_serve(names) for names in ("a", "a", "abc"))
    if not (one and three):
        yield Row(TARGET, "failed: a site does not serve", ok=False)
        return
    yield at_most(TARGET, one / three, 0.5, "times", remark=f"{one:.0f} s to {three:.0f} s")


def _seconds_to_serve(names: Iterable[str]) -> float | None:
    servers = ", ".join(f'{name} = "10.0.0.{number}"' for number, name in enumerate(names, 11))
    with tempfile.TemporaryDirectory(prefix="colonnade-bench-") as folder:
        shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.age"), dirs_exist_ok=True)
        spec = Path(folder, "colonnade.toml")
        text = re.sub(r"^all = .*", f"all = {{ {servers} }}", spec.read_text(), flags=re.M)
        spec.write_text(text.replace('name = "bench"', 'name = "first-start"'))
        began = monotonic()
        try:
            serves = colonnade("lab", "up", "-f", str(spec)).code == 0 and await_serving(spec)
            return monotonic() - began if serves else None
        finally:
            colonnade("lab", "down", "-f", str(spec))
