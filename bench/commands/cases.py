"""Each command as it is timed, in the order in which they run. A test fails for a command without a case."""

from __future__ import annotations

import shlex
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from bench.commands import prepare
from bench.commands.prepare import COLLEAGUE, OLD_URL, Step, does
from bench.commands.sites import Site
from colonnade.operations.commands import find_command

APPS, SERVERS, BOTH = "2 or 20 apps", "3 or 30 servers", "2 apps on 3 servers, or 20 on 30"
SECRETS, MODULES, LINES = "30 or 300 secrets", "300 or 3,000 modules", "100,000 or 1,000,000 lines"
FILES, ROWS, UPLOADS = "3,000 or 30,000 files", "100 MB or 1 GB", "1,000 or 10,000 files"


@dataclass(frozen=True)
class Aim:
    """The most that the command may take with the largest input of a run, against a yardstick in that run."""

    yardstick: str
    seconds: Callable[[Site], float]
    times: float
    megabytes: float | None = None


@dataclass(frozen=True)
class Case:
    kind: str
    """Of the site. On a lab, `-e lab` is added to the line."""
    line: str
    input: str
    before: tuple[Step, ...] = ()
    after: tuple[Step, ...] = ()
    remark: str = ""
    """Tells two cases of one line apart."""
    stdin: str = ""
    codes: tuple[int, ...] = (0,)
    until_output: bool = False
    """The command would go on, and its first line ends the measurement."""
    rounds: int = 1
    aim: Aim | None = None

    @property
    def command(self) -> str:
        return find_command(shlex.split(self.line))[0]

    @property
    def name(self) -> str:
        shown = self.line.replace(COLLEAGUE, "KEY").replace(OLD_URL, "URL").replace(" --yes", "")
        return f"`{shown}`{', ' if self.remark else ''}{self.remark}"


def _mark(name: str) -> Step:
    return lambda site: (site.folder / f"has-{name}").touch()


local, one, several, pair = (partial(Case, kind) for kind in ("local", "one", "several", "pair"))
of_secrets = partial(local, input=SECRETS, before=(prepare.secrets,))
of_logs = partial(one, input=LINES, before=(prepare.log_lines,))
of_rows = partial(one, input=ROWS, before=(prepare.rows,))
of_backup = partial(one, input=ROWS, before=(prepare.backup,))
share, unshare = f"secrets share {COLLEAGUE} anna", "secrets unshare anna --yes"
stop, start = does("lab stop s3"), does("lab start s3")

WITH_AIMS = (
    local(
        "init project/colonnade.toml --yes",
        MODULES,
        (prepare.project,),
        aim=Aim("`ast.parse` of the files", prepare.parse_project, 3, 200),
    ),
    of_logs(
        "logs --since 1d",
        remark="to its first line",
        until_output=True,
        rounds=3,
        aim=Aim("`logs -n 3`", prepare.last_lines, 1.5, 100),
    ),
    of_logs(
        "logs --app web --since 1d --grep needle",
        rounds=3,
        aim=Aim("`journalctl --grep`", prepare.journalctl_grep, 1.5),
    ),
    one("deploy --app app2 --yes", FILES, (prepare.new_files,), remark="all files new"),
    one(
        "deploy --app app2 --yes",
        FILES,
        (prepare.changed_line,),
        remark="one changed line",
        rounds=3,
        aim=Aim("the same among 30 files", prepare.deploy_of_few_files, 1.5),
    ),
    of_rows(
        "db export web.dump --app web",
        before=(prepare.rows, prepare.no_dump),
        aim=Aim("`pg_dump`", prepare.pg_dump, 1.2),
    ),
    one(
        "db import web.dump --app web --yes",
        ROWS,
        (prepare.dump,),
        aim=Aim("`pg_restore --jobs`", prepare.pg_restore, 1.2),
    ),
    one(
        "uploads import uploaded --app web",
        UPLOADS,
        (prepare.uploaded_files,),
        aim=Aim("`cp` into the mount", prepare.copy_into_mount, 1.5),
    ),
    of_logs("logs --app web --since 1d", remark="all lines", aim=Aim("`journalctl`", prepare.journalctl, 1.5)),
)
WITHOUT_SERVERS = (
    local("check", BOTH),
    local("explain --limits", BOTH),
    local("schema", "none"),
    local("drill list", BOTH),
    local("secrets import secrets.env --yes", SECRETS, (prepare.env_file,), (_mark("secrets"),)),
    of_secrets("secrets set TOKEN_1", stdin="new"),
    of_secrets("secrets get TOKEN_1"),
    of_secrets("secrets list"),
    of_secrets("secrets unset TOKEN_1", after=(does("secrets set TOKEN_1", "new"),)),
    of_secrets("secrets pull --yes", before=(prepare.secret_commands,), after=(prepare.restore_spec,)),
    of_secrets("secrets merge theirs.age", before=(prepare.secrets, prepare.other_secrets_file)),
    local("secrets key", "none"),
    of_secrets(share, after=(does(unshare),)),
    of_secrets(unshare, before=(prepare.secrets, does(share))),
    of_secrets("secrets operators"),
    local("backup sheet", BOTH, (prepare.secrets, prepare.bucket), (prepare.restore_spec,)),
    local("operators line anna --ssh-key anna.pub", "none"),
)
ON_ONE_SERVER = (
    one("status", APPS),
    one("top", APPS),
    one("doctor", APPS, codes=(0, 1)),
    one("plan", APPS),
    one("apply --yes", APPS, remark="nothing to do"),
    one("check --connect", APPS, codes=(0, 1)),
    one("events", APPS),
    one("trace /", APPS),
    one("releases --app web", APPS),
    one("dashboard --no-browser --port 0", APPS, until_output=True),
    of_logs("logs -n 3"),
    one("exec --app web -- true", APPS),
    one("run-once report --app web", APPS),
    one("alerts test", APPS),
    one("maintenance on", APPS, after=(does("maintenance off -e lab"),)),
    one("scale web.queue=0 --yes", APPS, after=(does("scale web.queue=1 -e lab --yes"),)),
    one("restart --app app2 --yes", APPS),
    one("rollback --app app2 --yes", FILES, (prepare.changed_line, does("deploy --app app2 -e lab --yes"))),
    one("deploy --app app2 --yes", "50 or 500 MB", (prepare.new_blobs,), remark="large files"),
    one("uploads export exported --app web", UPLOADS, (prepare.imported_files,)),
    of_rows("psql --app web -- -c 'SELECT 1'"),
    of_rows("db tunnel --app web", until_output=True),
    of_rows("db reader charts --app web"),
    of_rows("db start-jobs --app web"),
    of_rows("db make-room", remark="disk not full"),
    of_rows("recover --yes", remark="healthy site"),
    one("secrets accept-older --yes", APPS, remark="nothing to accept", codes=(1,)),
    one("patch --dry-run", APPS),
    one("patch --watch 0", APPS, (prepare.update,), remark="a new nginx"),
    of_rows("backup now --full --yes", after=(_mark("backup"),)),
    of_backup("backup list"),
    of_backup("backup verify"),
    one("secrets rotate key web --yes", APPS),
    one("apply --yes", APPS, (prepare.changed_variable,), remark="a changed variable"),
    of_backup("restore --to {moment} --yes"),
    one("delete-data gone --yes", APPS, (prepare.removed_app,)),
    one(f"db follow {OLD_URL} --app web --yes", ROWS, (prepare.old_database,), (prepare.end_following,)),
    one("operators remove anna --secret-key keep --yes", APPS, (prepare.colleague,), (prepare.restore_spec,)),
)
ON_SEVERAL_SERVERS = (
    several("lab up", SERVERS, after=(_mark("lab"),)),
    *(several(line, SERVERS, remark="several servers") for line in ("status", "plan", "top", "logs -n 3")),
    several("deploy --yes", SERVERS, (prepare.changed_web,), remark="several servers"),
    several("drain s3 --yes", SERVERS, after=(does("undrain s3 -e lab"),)),
    several("undrain s3", SERVERS, (does("drain s3 -e lab --yes"),)),
    several("lab ps", SERVERS),
    several("lab cut s3", SERVERS, after=(does("lab heal s3"),)),
    several("lab heal s3", SERVERS, (does("lab cut s3"),)),
    several("lab pause s3", SERVERS, after=(start,)),
    several("lab stop s3", SERVERS, after=(start,)),
    several("lab start s3", SERVERS, (stop,)),
    several("drill run switchover", SERVERS, (prepare.serving,), codes=(0, 1)),
    several("lab down", SERVERS, after=(Site.stop,)),
    pair("take-over -e lab-standby --yes", ROWS, (prepare.standby,), (_mark("taken-over"),)),
    pair("stand-by --yes", ROWS, (prepare.taken_over,), (Site.stop,)),
    of_rows(
        "db copy --from lab --to staging --app web --yes",
        before=(prepare.rows, prepare.staging),
        after=(prepare.end_staging,),
    ),
    local("try -f tried/colonnade.toml", MODULES, (prepare.project_to_try,), codes=(0, 1)),
)
PARTS = {"aims": WITH_AIMS, "local": WITHOUT_SERVERS, "one": ON_ONE_SERVER, "several": ON_SEVERAL_SERVERS}
CASES = tuple(case for part in PARTS.values() for case in part)
