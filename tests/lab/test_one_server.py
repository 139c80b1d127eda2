"""From a bare server to a site that survives the loss of one, with colonnade installed from its wheel.

The tests are the steps of one story, in order.
"""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
import tomlkit

from colonnade.onhost.steps.schedules import schedule_path
from tests.lab.backups.queries import COUNT, ask
from tests.lab.ci import Job
from tests.lab.conftest import standing
from tests.lab.connections import complete
from tests.lab.curl import asked
from tests.lab.database import roles, sql
from tests.lab.installed import build_wheel, install
from tests.lab.machines import lost, on
from tests.lab.sites import EXAMPLES, LabSite, renamed
from tests.lab.traffic import traffic
from tests.lab.upgrade.sessions import counted_visits
from tests.lab.uploaded_files import run
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

# What `init` cannot know.
ANSWERS = """[apps.web]
health = "/healthz"
migrate = "python -m guestbook.migrate"
static = "static"
uploads = "media"
"""
JOB = '\n[apps.web.jobs]\ntick = { command = "touch media/ticked", at = "yearly" }\n'
STAGING = """name = "{site.name}"

[servers]
inherit = false
all = {{ a = {{ address = "{address}", memory = "768M" }} }}

[ssh]
key = "{site.state}/id_ed25519"
known_hosts = "{site.state}/known_hosts"
"""


def only_a(site: LabSite) -> None:
    text = re.sub(r"^vip = .*", "", site.spec.read_text(), flags=re.M)
    # `scale -e lab` writes private addresses into the spec, and the first server must be in their network.
    text = text.replace("203.0.113.11", "10.0.0.11")
    site.spec.write_text(re.sub(r", b = .* }", " }", text).replace("[apps.web]\n", '[apps.web]\nuploads = "media"\n'))


def initialized(folder: Path, command: str) -> LabSite:
    """The guestbook's code without a spec, and then what `init` writes for one server."""
    left_out = shutil.ignore_patterns("colonnade.*", ".colonnade", "Dockerfile", "__pycache__")
    shutil.copytree(EXAMPLES / "guestbook", folder, ignore=left_out)
    site = LabSite(folder / "colonnade.toml", command)
    assert "found Starlette: guestbook.main:app" in site.run("init", "--servers", "-", stdin="a 10.0.0.11\n").stderr
    site.spec.write_text(site.spec.read_text().replace("[apps.web]\n", ANSWERS))
    renamed(site.spec)
    return site


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("story")
    site = initialized(folder / "trio", str(install(build_wheel(folder), folder)))
    site.lab("down")
    try:
        site.lab("up", "--bare")
        yield site
    finally:
        complete(site.connections.close())
        site.lab("down")


@pytest.fixture(scope="module")
def job(site: LabSite, tmp_path_factory: pytest.TempPathFactory) -> Job:
    job = Job(site, tmp_path_factory.mktemp("ci"))
    job.grant("web")
    return job


def health(site: LabSite) -> str:
    return asked(site, "trio.example.com", "/healthz")[2]


def to_do(site: LabSite) -> set[str]:
    """Of `check --live`, without what depends on the computer that runs the lab."""
    done = site.run("check", "--live", "-e", "lab", "-o", "json", check=False)
    assert done.returncode == 1 and done.stdout, done.stderr
    return {item["name"] for item in json.loads(done.stdout)["live"] if not item["ok"]} - {"dns", "doctor"}


def test_a_bare_server_becomes_a_site_that_says_what_it_is(site: LabSite) -> None:
    on(site, "a", "! command -v haproxy")
    site.run("apply", "-e", "lab", "--yes", timeout=1000)
    site.run("deploy", "-e", "lab")
    site.await_verdict()
    for command in ("check", "status"):
        assert "survives no failure of it, and without a bucket" in site.run(command, "-e", "lab").stdout
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def test_the_monitor_has_the_size_of_the_database(site: LabSite) -> None:
    url = "https://a:9090/api/v1/query?query=pg_database_size_bytes"
    query = f"cd /etc/colonnade/tls/monitor && curl -s --cacert ca.crt --cert server.crt --key server.key {url}"
    until(lambda: '"datname":"postgres"' in on(site, "a", query), "the monitor has no size", 120)


def test_the_list_before_going_live_names_what_it_lacks(site: LabSite) -> None:
    site.run("backup", "now", "-e", "lab")
    site.run("backup", "verify", "-e", "lab")
    assert to_do(site) == {"certificate", "bucket", "alerts", "sheet", "key", "redundancy"}


def test_ci_deploys_with_a_deploy_key(site: LabSite, job: Job) -> None:
    with traffic(site) as visitors:
        job.deploy("from CI")
        assert health(site) == "from CI\n"
    assert visitors.seen.failures == []


def test_it_serves_again_after_a_power_cut(site: LabSite) -> None:
    site.lab("stop", "a")
    site.lab("start", "a")
    site.await_verdict()
    on(site, "a", "! systemctl is-active valkey-sentinel")


def test_it_grows_to_three_and_nobody_notices(site: LabSite) -> None:
    run(site, "a", "sh", "-c", "echo kept >media/photo")
    with traffic(site) as visitors, counted_visits(site) as visits:
        print(site.run("scale", "all=3", "-e", "lab", "--yes", timeout=1000).stderr)
        seen = site.await_verdict()
    print(f"longest gap between writes: {visitors.seen.longest_gap:.1f} s")
    assert visitors.seen.failures == []
    assert visits == list(range(1, len(visits) + 1))
    # The fence of a primary that is cut off would not close these connections.
    assert sql(site, "a", "SELECT count(*) FROM pg_stat_activity WHERE usename = 'web' AND client_port = -1") == "0"
    assert {tier["alive"] for tier in seen["tiers"].values()} == {3}
    assert all(tier["can_lose"] for tier in seen["tiers"].values())
    assert sql(site, roles(site)[0], "SHOW synchronous_standby_names").startswith("ANY 1")
    assert on(site, "a", "/etc/colonnade/valkey/ask web CONFIG GET min-replicas-to-write").split()[1] == "1"
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout
    assert "redundancy" not in to_do(site)


def test_ci_deploys_to_all_three_and_rolls_back(site: LabSite, job: Job) -> None:
    with traffic(site) as visitors:
        job.deploy("on three")
        assert health(site) == "on three\n"
        job.run("colonnade rollback")
    assert health(site) == "from CI\n"
    assert visitors.seen.failures == []


def test_it_survives_the_loss_of_its_first_server(site: LabSite) -> None:
    written = sql(site, "a", r"\c web", COUNT)
    with lost(site, "a"):
        site.await_verdict("degraded")
        assert sql(site, site.primary("patroni"), r"\c web", COUNT) == written
        assert run(site, "b", "cat", "media/photo") == "kept\n"


def name_as_staging(site: LabSite, staging: LabSite) -> None:
    """The other lab's machine and secrets become the site's environment `staging`."""
    overlay = STAGING.format(site=staging, address=staging.address_of("a")) + JOB
    site.spec.with_name("colonnade.staging.toml").write_text(overlay)
    shutil.copy(staging.state / "colonnade.secrets.age", site.spec.with_name("colonnade.staging.secrets.age"))


def test_its_data_is_copied_to_a_staging_site(site: LabSite, tmp_path: Path) -> None:
    entries = "SELECT count(*), string_agg(DISTINCT name, ',') FROM entries"
    count, mask = ask(site, COUNT), tmp_path / "mask.sql"
    copy = ("db", "copy", "--from", "lab", "--to", "staging", "--mask", str(mask), "--yes")
    staging = initialized(tmp_path / "stage", site.command)
    staging.spec.write_text(staging.spec.read_text() + JOB)

    def files_after_the_job() -> list[str]:
        # Without the record of its schedule, the job counts last New Year as due.
        on(staging, "a", f"rm -f {schedule_path('web', 'tick')}; systemctl start colonnade-web-tick.service")
        return run(staging, "a", "ls", "media").split()

    with standing(staging):
        name_as_staging(site, staging)
        mask.write_text("UPDATE entries SET misspelt = 'x';")
        assert "sql: failed; nothing was changed" in site.run(*copy, check=False).stderr
        assert ask(staging, COUNT) == "0"
        mask.write_text("UPDATE entries SET name = 'größe';")
        site.run(*copy)
        assert (ask(staging, entries), ask(site, entries)) == (f"{count}|größe", f"{count}|test")
        assert files_after_the_job() == ["photo"]
        site.run("db", "start-jobs", "-e", "staging")
        assert files_after_the_job() == ["photo", "ticked"]


def test_its_apps_move_to_servers_of_their_own(site: LabSite) -> None:
    # `lab up` deploys this folder, and the live release is one from CI's clone.
    site.run("deploy", "-e", "lab")
    spec = tomlkit.parse(site.spec.read_text())
    servers = spec["servers"]
    servers["db"] = servers.pop("all")
    servers.update({role: ["a", "b", "c"] for role in ("lb", "web", "monitor")})
    servers["app"] = {"d": "10.0.0.31", "e": "10.0.0.32"}
    release = next(iter(site.await_verdict()["releases"]))
    with traffic(site) as visitors:
        site.spec.write_text(tomlkit.dumps(spec))
        site.lab("up")
        seen = site.await_verdict()
    assert visitors.seen.failures == []
    assert seen["releases"] == {release: ["d", "e"]}
    assert on(site, "a", "systemctl list-units --plain --no-legend --state=active 'colonnade-web@*'") == ""
    assert run(site, "d", "cat", "media/photo") == "kept\n"
