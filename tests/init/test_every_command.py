"""Each command that `init` writes starts what the project's own command starts, or has a question."""

import os
import random
import subprocess
import sys

from tests.init.projects import flask, initialised, write

SEED = 134
BEFORE = ("", "", "", "exec ", "MODE=live ", "env MODE=live ", "true && ", "cd . && ", "timeout 60 ")
LAUNCHERS = ("uv run", "poetry run", "pipenv run", "pdm run", "uv run --with six", "uv --quiet run", "hatch run")
OPTIONS = ("", "", "", "--frozen", "--no-sync --locked", "--env-file .env", "--python 3.13", "--extra=tool", "--")
PROGRAMS = ("tool", "python job.py", "python -m job", "bin/job", 'sh -c \'tool "$0" "$@"\'')
OF_LAUNCHERS = ("-m job", "--module job", "job.py", "--script job.py")
"""Only a launcher can start these."""
ARGUMENTS = ("work", "work --queue 'a b'", "work 'x && uv run y'")
JOB = f"#!{sys.executable} -S\nimport os, sys\nprint(sys.argv[1:], os.getenv('MODE'))\n"


def commands(rng):
    """Yields a declared command, and the same without a launcher."""
    while True:
        before, arguments = rng.choice(BEFORE), rng.choice(ARGUMENTS)
        has_launcher = rng.random() < 0.75
        launcher = f"{rng.choice(LAUNCHERS[:2] * 3 + LAUNCHERS)} {rng.choice(OPTIONS)}" if has_launcher else ""
        program = rng.choice(PROGRAMS + OF_LAUNCHERS if has_launcher else PROGRAMS)
        yield f"{before}{launcher.strip()} {program} {arguments}".strip(), f"{before}tool {arguments}"


def output_of(command, folder):
    """Runs a command where, as in a release, PATH has the packages' programs and no launcher."""
    variables = {"PATH": f"{folder}/site:{os.defpath}"}
    return subprocess.run(["sh", "-c", command], cwd=folder, env=variables, capture_output=True, text=True).stdout


def test_a_command_starts_or_has_a_question(tmp_path):
    generated = commands(random.Random(SEED))
    pairs = {f"worker_{number}": next(generated) for number in range(80)}
    write(tmp_path, dict.fromkeys(("job.py", "bin/job", "site/tool"), JOB))
    for program in ("bin/job", "site/tool"):
        (tmp_path / program).chmod(0o755)
    (tmp_path / "site/python").symlink_to(sys.executable)
    procfile = "".join(f"{name}: {declared}\n" for name, (declared, _) in pairs.items())
    result = initialised(tmp_path, flask("flask") | {"Procfile": procfile})
    unasked = pairs.keys() - result.risks.keys()
    assert min(len(unasked), len(result.risks)) >= 15
    for name in sorted(unasked):
        declared, plain = pairs[name]
        assert output_of(result.app["processes"][name], tmp_path) == output_of(plain, tmp_path) != "", declared
    for name in result.risks:
        assert result.app["processes"][name].endswith(pairs[name][0]), "a command with a question is whole"
