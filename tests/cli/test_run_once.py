"""A job that is started by hand has the limit of a scheduled run."""

import asyncio
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from colonnade.cli.common import run_in_app
from colonnade.cli.run_once import job_command
from colonnade.model.app import Job
from tests.sites import example


@pytest.mark.parametrize(("status", "seconds", "is_named"), [(1, 600.2, True), (1, 5, False), (0, 600.2, False)])
def test_the_unit_has_the_limit_and_a_run_that_ends_at_it_says_so(status, seconds, is_named, monkeypatch, capsys):
    app = replace(example("trio").apps[0], jobs=(Job("tidy", "true", "daily", 600),))
    remote = SimpleNamespace(server=SimpleNamespace(name="a"))
    # A command that is bound to a release no longer names its job.
    bound = replace(job_command(app, "tidy"), job=None)
    monkeypatch.setattr(run_in_app, "in_live_generation", AsyncMock(return_value=bound))
    monkeypatch.setattr(run_in_app, "attach", run := AsyncMock(return_value=status))
    monkeypatch.setattr(run_in_app, "monotonic", iter((0, seconds)).__next__)
    assert asyncio.run(run_in_app._run_attached(remote, app, job_command(app, "tidy"))) == status
    assert "--property=RuntimeMaxSec=600" in run.call_args.args[1]
    assert ("tidy has reached its limit of 600 s" in capsys.readouterr().err) == is_named
