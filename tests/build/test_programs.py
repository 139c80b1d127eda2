"""`check` finds a command whose program the release lacks."""

import pytest

from colonnade.build.check import check
from colonnade.build.programs import check_installed
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App, Job
from colonnade.model.shell_commands import required_programs


@pytest.mark.parametrize(
    ("command", "programs"),
    [
        ("env A='b c' celery worker 2>&1 && exec bin/after  # && no", ["celery", "bin/after"]),
        ("flask 'a; b' && cd other && ./run", ["flask"]),
        ("first || second", []),
        ("PATH=/opt/bin tool", []),
        ("env -i tool", []),
        ("$RUNNER work", []),
        ("-m manage migrate", ["-m"]),
    ],
)
def test_the_programs_that_a_command_needs(command, programs):
    assert list(required_programs(command)) == programs


@pytest.fixture
def checked(folder, write, cache):
    def run(**keys):
        lines = []
        check(App("web", folder, command="python -m shop.main", **keys), Target("3.13", "x86_64"), lines.append, cache)
        return lines

    return run


@pytest.mark.parametrize(
    ("command", "problem"),
    [
        ("-m manage migrate", "no program -m"),
        ("./bin/missing", "no file ./bin/missing"),
        ("bin/private", "no file bin/private"),
    ],
)
def test_a_missing_program_is_refused(checked, write, command, problem):
    write("bin/private")
    write(".colonnadeignore", "bin/private")
    with pytest.raises(UserError, match=f"apps.web.migrate: .*{problem}"):
        checked(migrate=command)


def test_a_program_that_only_a_server_can_have_is_a_warning(checked, write):
    write("bin/tidy")
    jobs = (Job("tidy", "./bin/tidy && rsync -a a b", "daily"),)
    (line,) = checked(jobs=jobs)
    assert line.startswith("warning: apps.web.jobs.tidy: the app's requirements have no program rsync")
    assert checked(jobs=jobs, packages=("rsync",)) == []


def test_a_tool_must_be_in_the_requirements(folder):
    app, lines = App("web", folder, command="python prepare.py && uv run serve"), []
    check_installed(app, lambda: {"uv"}, lines.append, has_requirements=True)
    assert lines == []
    with pytest.raises(UserError, match=r"apps\.web\.command: the app's requirements have no program uv"):
        check_installed(app, lambda: {"gunicorn"}, lines.append, has_requirements=True)
