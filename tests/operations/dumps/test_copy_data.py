"""`db copy` refuses a site whose servers would run jobs on the copy."""

import subprocess

import pytest

from colonnade.components.app.api import RUN_JOB
from colonnade.components.shared.programs import python_program
from colonnade.operations.dumps.copy_data import KNOWS_JOBS_OFF


@pytest.mark.parametrize(
    ("program", "is_accepted"),
    [
        (python_program(RUN_JOB, "app.run_job")[1].content, True),
        ("IS_OFF = \"SELECT to_regclass('colonnade.jobs_off') IS NOT NULL\"", True),
        ("CLAIM = 'INSERT INTO colonnade.job_runs'", False),
    ],
    ids=["this release", "a single file that knows the table", "an older file"],
)
def test_a_program_that_leaves_jobs_off_is_recognized(program, is_accepted):
    assert (subprocess.run(KNOWS_JOBS_OFF.split(), input=program, text=True).returncode == 0) is is_accepted
