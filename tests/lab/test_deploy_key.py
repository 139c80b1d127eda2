"""CI deploys one of two apps with a deploy key, as the manual says, and the key can do nothing else."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.components.pgbackrest.api import ROOT as BACKUPS
from colonnade.onhost.lib.developer_keys import ROOT
from tests.lab.backups.storage import storage
from tests.lab.backups.test_total_loss import SETTINGS
from tests.lab.ci import Job
from tests.lab.conftest import example
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.releases import CRASH, rewritten
from tests.lab.sites import LabSite
from tests.lab.test_one_server import only_a
from tests.lab.traffic import traffic

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
HOST = "trio.example.com"
OTHER_APP = """
[apps.other]
path = "../guestbook"
command = "python -m http.server $PORT"
host = "other.example.com"
workers = 1

[access.closed]
host = "other.example.com"
allow = ["198.51.100.0/24"]

[access.health]
path = "/healthz"
allow = ["198.51.100.0/24"]
"""


def two_apps(site: LabSite) -> None:
    only_a(site)
    text = site.spec.read_text().replace('uploads = "media"', 'collect = "echo made >static/made.txt"')
    site.spec.write_text(text + OTHER_APP)


@pytest.fixture(scope="module")
def job(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Job]:
    with example("trio", tmp_path_factory, two_apps) as site:
        job = Job(site, tmp_path_factory.mktemp("ci"))
        job.grant("web")
        yield job


def ssh(job: Job, *command: str, stdin: str = "", user: str = "deploy-web") -> subprocess.CompletedProcess[str]:
    hosts = f"UserKnownHostsFile={job.site.state / 'known_hosts'}"
    options = ["-F", "none", "-i", str(job.key), "-o", "IdentitiesOnly=yes", "-o", "BatchMode=yes", "-o", hosts]
    words = ["ssh", *options, f"{user}@{job.site.address_of('a')}", *command]
    return subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=60)


def health(job: Job) -> str:
    """The page is closed to this computer, but for the key's own pass."""
    return asked(job.site, HOST, "/healthz", "-H", own_pass(job))[2]


def own_pass(job: Job) -> str:
    grant = json.loads(on(job.site, "a", f"cat {ROOT}/accounts/web/grant.json"))
    return f"X-Colonnade-Pass: {grant['pages']['passwords']['X-Colonnade-Pass']}"


def test_it_deploys_and_rolls_back_without_a_failed_request(job: Job) -> None:
    assert "nothing to do" in job.site.run("plan", "-e", "lab", "--exit-code").stdout
    with traffic(job.site) as visitors:
        done = job.deploy("from CI")
        assert "migrated on a" in done.stderr and "a runs collect" in done.stderr
        assert "checked from this computer" not in done.stderr
        assert health(job) == "from CI\n"
        assert asked(job.site, HOST, "/static/made.txt")[2] == "made\n"
        assert "is live already" in job.run("colonnade deploy").stdout
        job.run("colonnade rollback")
        assert health(job) == "ok\n"
    assert visitors.seen.failures == []
    assert not [*job.clone.glob("*.age")]
    # What the lease of its candidates would run.
    on(job.site, "a", "python3 -I -S /srv/colonnade/web/withdraw.pyz")
    assert 'app="web"} 1' in on(job.site, "a", "cat /var/lib/colonnade-metrics/deploy-web.prom")
    assert 'text="rollback web: release ' in on(job.site, "a", "cat /var/lib/colonnade-metrics/key-events-web.prom")
    assert "nothing to do" in job.site.run("plan", "-e", "lab", "--exit-code").stdout


def test_a_release_that_crashes_is_rolled_back(job: Job) -> None:
    main = job.clone / "guestbook/main.py"
    with rewritten(main, main.read_text() + CRASH):
        failed = job.run("colonnade deploy", check=False)
    assert failed.returncode == 1 and "no such table" in failed.stderr, failed
    assert health(job) == "ok\n"


def test_an_operator_still_deploys_and_rolls_back(job: Job) -> None:
    app = job.site.spec.parents[1] / "guestbook"
    api = app / "guestbook/api.py"
    (app / "guestbook/linked.py").symlink_to("api.py")
    with traffic(job.site) as visitors, rewritten(api, api.read_text().replace('"ok\\n"', '"by hand\\n"')):
        job.site.run("deploy", "-e", "lab", "--app", "web")
        assert health(job) == "by hand\n"
        assert on(job.site, "a", "readlink /srv/colonnade/web/current/app/guestbook/linked.py").strip() == "api.py"
        job.site.run("rollback", "-e", "lab", "--app", "web")
        assert health(job) == "ok\n"
    assert visitors.seen.failures == []


@pytest.mark.parametrize("forge", ["github", "gitlab"])
def test_the_manuals_job_installs_colonnade_and_deploys(job: Job, forge: str, tmp_path: Path) -> None:
    job.check_out(forge)
    job.run_as_documented(forge, tmp_path)
    assert health(job) == f"{forge}\n"


def test_it_opens_no_shell(job: Job) -> None:
    for command in ((), ("id",)):
        refused = ssh(job, *command)
        assert (refused.returncode, refused.stdout) == (1, "")
        assert "this key can only deploy and roll back web" in refused.stderr
    assert "Permission denied" in ssh(job, "id", user="root").stderr


def test_it_has_no_rights_in_another_app(job: Job) -> None:
    assert "not among the deploy_keys of [apps.other]" in job.run("colonnade deploy --app other", check=False).stderr
    refused = ssh(job, "colonnade-deploy", stdin='{"verb": "release", "op": "survey", "app": "other"}\n')
    assert (refused.returncode, refused.stderr) == (1, "refused: this key is for web, not for 'other'\n")
    assert own_pass(job).split()[1] not in ssh(job, "colonnade-deploy", stdin='{"verb": "hello"}\n').stdout
    assert asked(job.site, "other.example.com", "/", "-H", own_pass(job))[0] == 403
    assert asked(job.site, HOST, "/healthz/more", "-H", own_pass(job))[0] == 403


def test_a_spec_that_was_not_applied_is_stopped(job: Job) -> None:
    spec = job.clone / "colonnade.toml"
    with rewritten(spec, spec.read_text().replace("python -m guestbook.migrate", "true")):
        assert "differs from the applied one in apps.web.migrate" in job.run("colonnade deploy", check=False).stderr


def test_its_release_is_saved_with_the_backups(job: Job) -> None:
    site = job.site
    with storage(site.spec.parent, site.network.gateway, "backups") as bucket:
        with rewritten(site.spec, site.spec.read_text() + SETTINGS.format(endpoint=bucket.endpoint)):
            for name in ("S3_ID", "S3_KEY"):
                site.run("secrets", "set", name, "-e", "lab", stdin="test")
            site.run("apply", "-e", "lab", "--yes")
            done = job.deploy("saved")
            assert "warning" not in done.stderr, done.stderr
            assert json.loads(on(site, "a", f"{BACKUPS}/keep get web.json"))["release"] in done.stdout
        site.run("apply", "-e", "lab", "--yes")


def test_a_revoked_key_is_refused(job: Job) -> None:
    spec = job.site.spec
    spec.write_text(re.sub(r"deploy_keys = .*\n", "", spec.read_text()))
    job.site.run("apply", "-e", "lab", "--yes")
    refused = job.run("colonnade deploy", check=False)
    assert refused.returncode == 4 and "login as deploy-web was refused" in refused.stderr, refused
    assert "deploy" not in on(job.site, "a", "ls /etc/sudoers.d")
