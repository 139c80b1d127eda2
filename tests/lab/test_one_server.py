"""A site starts on one server, grows to three under load, and then survives the loss of the first."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.operations.copy_data import copy_data
from tests.lab.backups.queries import COUNT, ask
from tests.lab.ci import Job
from tests.lab.conftest import example
from tests.lab.curl import asked
from tests.lab.database import roles, sql
from tests.lab.machines import on
from tests.lab.releases import rewritten
from tests.lab.sites import LabSite
from tests.lab.traffic import traffic
from tests.lab.upgrade.sessions import counted_visits
from tests.lab.uploaded_files import run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]


def only_a(site: LabSite) -> None:
    text = re.sub(r"^vip = .*", "", site.spec.read_text(), flags=re.M)
    # `scale -e lab` writes private addresses into the spec, and the first server must be in their network.
    text = text.replace("203.0.113.11", "10.0.0.11")
    site.spec.write_text(re.sub(r", b = .* }", " }", text).replace("[apps.web]\n", '[apps.web]\nuploads = "media"\n'))


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    with example("trio", tmp_path_factory, only_a) as site:
        yield site


def test_one_server_says_what_it_is_and_deploys_without_a_failed_request(site: LabSite) -> None:
    for command in ("check", "status"):
        assert "survives no failure of it, and without a bucket" in site.run(command, "-e", "lab").stdout
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout
    api = site.spec.parents[1] / "guestbook/guestbook/api.py"
    with traffic(site) as visitors, rewritten(api, api.read_text().replace('"ok\\n"', '"deployed\\n"')):
        site.run("deploy", "-e", "lab")
        assert asked(site, "trio.example.com", "/healthz")[2] == "deployed\n"
    assert visitors.seen.failures == []
    site.run("backup", "now", "-e", "lab")


def test_it_serves_again_after_a_power_cut(site: LabSite) -> None:
    site.lab("stop", "a")
    site.lab("start", "a")
    site.await_verdict()


def test_it_grows_to_three_and_nobody_notices(site: LabSite) -> None:
    run(site, "a", "sh", "-c", "echo kept >media/photo")
    with traffic(site) as visitors, counted_visits(site) as visits:
        print(site.run("scale", "all=3", "-e", "lab", "--yes", timeout=1000).stderr)
        seen = site.await_verdict()
    print(f"longest gap between writes: {visitors.seen.longest_gap:.1f} s")
    assert visitors.seen.failures == []
    assert visits == list(range(1, len(visits) + 1))
    assert {tier["alive"] for tier in seen["tiers"].values()} == {3}
    assert all(tier["can_lose"] for tier in seen["tiers"].values())
    assert sql(site, roles(site)[0], "SHOW synchronous_standby_names").startswith("ANY 1")
    assert on(site, "a", "/etc/colonnade/valkey/ask web CONFIG GET min-replicas-to-write").split()[1] == "1"
    assert "nothing to do" in site.run("plan", "-e", "lab", "--exit-code").stdout


def test_ci_deploys_to_all_three_with_a_deploy_key(site: LabSite, tmp_path: Path) -> None:
    job = Job(site, tmp_path)
    job.grant("web")
    with traffic(site) as visitors:
        job.deploy("from CI")
        assert asked(site, "trio.example.com", "/healthz")[2] == "from CI\n"
        job.run("colonnade rollback")
    assert asked(site, "trio.example.com", "/healthz")[2] == "deployed\n"
    assert visitors.seen.failures == []


def as_staging(site: LabSite) -> None:
    only_a(site)
    job = '[apps.web.jobs]\ntick = { command = "touch media/ticked", at = "yearly" }\n'
    site.spec.write_text(site.spec.read_text().replace('name = "trio-', 'name = "stage-') + job)


def test_its_data_is_copied_to_a_staging_site(site: LabSite, tmp_path_factory: pytest.TempPathFactory) -> None:
    entries = "SELECT count(*), string_agg(DISTINCT name, ',') FROM entries"
    count, mask = ask(site, COUNT), tmp_path_factory.mktemp("mask") / "mask.sql"
    with example("trio", tmp_path_factory, as_staging) as staging:

        def copy(sql: str) -> None:
            mask.write_text(sql)
            asyncio.run(copy_data(site.session, staging.session, staging.session.site.apps[0], mask, yes=True))

        def files_after_the_job() -> list[str]:
            on(staging, "a", "systemctl start colonnade-web-tick.service")
            return run(staging, "a", "ls", "media").split()

        with pytest.raises(UserError, match="sql: failed; nothing was changed"):
            copy("UPDATE entries SET misspelt = 'x';")
        assert ask(staging, COUNT) == "0"
        copy("UPDATE entries SET name = 'größe';")
        assert (ask(staging, entries), ask(site, entries)) == (f"{count}|größe", f"{count}|test")
        assert files_after_the_job() == ["photo"]
        staging.run("db", "start-jobs", "-e", "lab")
        assert files_after_the_job() == ["photo", "ticked"]


def test_it_survives_the_loss_of_its_first_server(site: LabSite) -> None:
    written = sql(site, "a", r"\c web", "SELECT count(*) FROM entries")
    site.lab("stop", "a")
    site.await_verdict("degraded")
    assert sql(site, site.primary("patroni"), r"\c web", "SELECT count(*) FROM entries") == written
    assert run(site, "b", "cat", "media/photo") == "kept\n"
