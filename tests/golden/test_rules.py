"""Rules fire when they should, and only then: promtool plays the cases of tests/rules against the rules of a site.

The site has every component and several monitors; promtool is the one of the servers' Debian.
"""

from __future__ import annotations

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest

from colonnade.components.slo.capacity import CAPACITY, LOADED_UNTIL, peak_and_capacity
from tests.golden.test_accepted import root as root  # the image
from tests.sites import ROOT, design_of, file_of, with_every_alert

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

CASES = sorted((ROOT / "tests/rules").glob("*.yml"))
RULES = "/etc/prometheus/rules/colonnade.yml"


@pytest.fixture(scope="module")
def folder(root: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("rules")
    (path / "rules.yml").write_text(file_of(design_of(with_every_alert()), "a", RULES))
    for case in CASES:
        (path / case.name).write_text(case.read_text())
    return path


def promtool(root: Path, folder: Path, name: str) -> subprocess.CompletedProcess[str]:
    # One static program: it runs here as it does there.
    words = [str(root / "usr/bin/promtool"), "test", "rules", name]
    return subprocess.run(words, cwd=folder, text=True, capture_output=True, timeout=900)


def test_every_case_passes(root: Path, folder: Path) -> None:
    with ThreadPoolExecutor(os.cpu_count()) as several:
        played = several.map(partial(promtool, root, folder), (case.name for case in CASES))
        for case, done in zip(CASES, played, strict=True):
            assert done.returncode == 0, f"{case.stem}\n{done.stdout}{done.stderr}"


def test_a_rule_that_never_fires_fails_its_case(root: Path, folder: Path, tmp_path: Path) -> None:
    text = (folder / "rules.yml").read_text()
    (tmp_path / "rules.yml").write_text(text.replace("up == 0", "up == 2"))
    (tmp_path / "TargetDown.yml").write_text((folder / "TargetDown.yml").read_text())
    assert promtool(root, tmp_path, "TargetDown.yml").returncode != 0


@pytest.mark.parametrize(("loaded_until", "peak"), [(600, 2), (0, 50)])
def test_the_weeks_peak_leaves_out_the_load_of_the_capacity_drill(
    root: Path, tmp_path: Path, loaded_until: int, peak: int
) -> None:
    series = {
        # Fifty requests a second for ten minutes, then two.
        'haproxy_frontend_http_responses_total{proxy="app-web"}': "0+500x60 30020+20x59",
        f'{CAPACITY}{{lost="1"}}': "40x120",
        LOADED_UNTIL: f"{loaded_until}x120",
    }
    samples = [{"labels": '{lost="1"}', "value": 40}, {"labels": "{}", "value": peak}]
    # promtool loads 10,000 samples at most, and a week has more minutes.
    query = peak_and_capacity("web").replace("[7d:", "[1h:")
    case = {
        "interval": "10s",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": f"round({query})", "eval_time": "20m", "exp_samples": samples}],
    }
    (tmp_path / "peak.yml").write_text(json.dumps({"tests": [case]}))
    done = promtool(root, tmp_path, "peak.yml")
    assert done.returncode == 0, done.stdout + done.stderr
