"""An app is renamed, replaced and deleted on a site of one server with two apps.

The tests are the steps of one story, in order.
"""

from __future__ import annotations

import asyncio
import json
import re
import shutil
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from time import sleep

import pytest

from colonnade.errors import Exit, UserError
from colonnade.operations.apply import apply
from tests.lab.backups.storage import storage
from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.database import sql
from tests.lab.machines import on
from tests.lab.sites import EXAMPLES, LabSite, renamed
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]

KEYS = """path = "app"
wsgi = "keeper:app"
workers = 1
canary = 0
secrets = ["TOKEN"]
jobs.tick = { command = "true", at = "minutely" }
"""
SPEC = f"""name = "renaming"
domain = "web.example.com"
servers.all.a = "10.0.0.11"

[apps.web]
{KEYS}uploads = "media"

[apps.side]
{KEYS}host = "side.example.com"
uploads = {{ path = "media" }}
"""
IN_DATABASE = 'uploads = { path = "media" }'
IN_BUCKET = 'uploads = {{ path = "media", bucket = "{}", ca = "storage.pem", access_key = "S3", secret_key = "S3" }}'
RENAMED = '[apps.shop]\nstored_as = "side"'
WORKER = "systemctl show -p MainPID 'colonnade-side@*'"


def written_spec(folder):
    (folder / "app").mkdir()
    shutil.copy(Path(__file__).with_name("keeper.py"), folder / "app")
    shutil.copy(EXAMPLES / "flask-notes/requirements.txt", folder / "app")
    (folder / "colonnade.toml").write_text(SPEC.replace('secrets = ["TOKEN"]', 'env.TOKEN = "none"'))
    renamed(folder / "colonnade.toml")
    return LabSite(folder / "colonnade.toml")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with standing(written_spec(tmp_path_factory.mktemp("renaming"))) as site:
        run(site, "secrets set TOKEN", stdin="own secret")
        edit(site, 'env.TOKEN = "none"', 'secrets = ["TOKEN"]')
        run(site, "apply --yes")
        site.await_verdict()
        for host in ("web", "side", "side"):
            data(site, host, "-X", "POST")
        yield site


def run(site, command, **options):
    done = site.run(*command.split(), "-e", "lab", **options)
    print(f"$ colonnade {command}", *done.stderr.splitlines()[:12], *done.stdout.splitlines()[-12:], sep="\n")
    return done


def edit(site, old, new):
    assert old in site.spec.read_text()
    site.spec.write_text(site.spec.read_text().replace(old, new))


def data(site, host, *options):
    """Return what the app has, for a visitor who keeps cookies."""
    cookies = str(site.spec.with_name("cookies"))
    status, _, body = asked(site, f"{host}.example.com", "/data", "-b", cookies, "-c", cookies, *options)
    assert status == 200, body
    return json.loads(body)


def each(count):
    return {"rows": count, "files": count, "cache": count, "session": count, "token": "own secret"}


def databases(site):
    return set(sql(site, "a", "SELECT datname FROM pg_database WHERE datname !~ '^(postgres|template)'").split())


def job_runs(site, app):
    done = site.run("psql", "-e", "lab", "--app", app, "--", "-Atc", "SELECT point FROM colonnade.runs", check=False)
    return set(done.stdout.splitlines())


def unused_data(site):
    findings = json.loads(run(site, "doctor -o json", check=False).stdout)["findings"]
    return [finding for finding in findings if "data of" in finding["problem"]]


def test_apply_refuses_to_guess_whether_an_app_was_renamed(site):
    edit(site, "[apps.side]", "[apps.shop]")
    refused = run(site, "apply --yes", check=False)
    planned = json.loads(run(site, "plan -o json").stdout)
    edit(site, "[apps.shop]", "[apps.side]")
    assert refused.returncode == Exit.FAILED
    for text in (refused.stderr, *planned["refusals"]):
        assert 'stored_as = "side"' in text and "colonnade apply -e lab --new-app shop" in text
    assert planned["refusals"]
    run(site, "plan --exit-code")
    assert data(site, "side") == each(2)


def test_a_renamed_app_keeps_all_its_data_and_its_workers(site):
    until(lambda: bool(job_runs(site, "side")), "the job has not run", 90)
    until(lambda: len(on(site, "a", WORKER).split()) == 1, "the worker from before the last apply runs on", 60)
    runs, workers = job_runs(site, "side"), on(site, "a", WORKER)
    edit(site, "[apps.side]", RENAMED)
    assert "nothing to do" in run(site, "apply --yes").stdout
    assert on(site, "a", WORKER) == workers
    assert data(site, "side") == each(2)
    assert runs <= job_runs(site, "shop")
    run(site, "deploy --app shop --again")
    run(site, "run-once --app shop tick")
    assert "colonnade-side" in run(site, "logs --app shop -o json").stdout
    assert data(site, "side", "-X", "POST") == each(3)
    assert not unused_data(site)


def test_an_older_checkout_means_the_same_app_and_a_backup_from_it_restores(site):
    edit(site, RENAMED, "[apps.side]")
    run(site, "plan --exit-code")
    run(site, "backup now")
    sleep(2)
    moment = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S}Z"
    sleep(2)
    edit(site, "[apps.side]", RENAMED)
    data(site, "side", "-X", "POST")
    run(site, f"restore --to {moment} --yes")
    site.await_verdict()
    assert data(site, "side") == each(4) | {"rows": 3, "files": 3}


def test_the_data_of_an_app_in_use_is_not_deleted(site):
    for words in ("shop", "side", "shop --uploads"):
        refused = run(site, f"delete-data {words} --yes", check=False)
        assert refused.returncode == Exit.USAGE and "[apps.shop] uses this data" in refused.stderr
    # A checkout that lacks the app is behind, or has not been applied.
    spec = site.spec.read_text()
    site.spec.write_text(spec.partition("[apps.shop]")[0])
    refused = run(site, "delete-data side --yes", check=False)
    site.spec.write_text(spec)
    assert refused.returncode == Exit.FAILED and "the servers still run this app" in refused.stderr
    assert databases(site) == {"web", "web_uploads", "side", "side_uploads"}


def test_a_site_keeps_its_name(site):
    session = site.session
    other = replace(session, loaded=replace(session.loaded, site=replace(session.site, name="other")))
    with pytest.raises(UserError, match=f"the servers know the site as {site.name},"):
        asyncio.run(apply(other, yes=True))


def test_a_plan_names_the_backups_that_stay(site):
    spec = site.spec.read_text()
    site.spec.write_text(f'{spec}\n[backups]\ndays = 0\n[monitor]\nkeep = "1w"\n')
    printed = run(site, "plan").stdout
    site.spec.write_text(spec)
    assert "the backups, in /var/lib/pgbackrest on a" in printed
    assert "monitor.keep: lowered from 15d to 1w" in printed


def test_uploads_move_to_a_bucket_and_to_another_as_the_manual_says(site, tmp_path):
    with storage(site.spec.parent, site.network.gateway, "first", "second") as server:
        run(site, "secrets set S3", stdin="test")
        first, second = (f"https://{server.endpoint}/{name}" for name in ("first", "second"))
        edit(site, IN_DATABASE, IN_BUCKET.format(first))
        assert "the files are in the database" in run(site, "apply --yes", check=False).stderr
        edit(site, IN_BUCKET.format(first), IN_DATABASE)

        run(site, f"uploads export {tmp_path}/files --app shop")
        edit(site, IN_DATABASE, "# no uploads")
        assert "colonnade delete-data -e lab shop --uploads" in run(site, "apply --yes").stderr
        assert "side_uploads" in unused_data(site)[0]["problem"]
        run(site, "delete-data shop --uploads --yes")
        assert databases(site) == {"web", "web_uploads", "side"}
        edit(site, "# no uploads", IN_BUCKET.format(first))
        run(site, "apply --yes")
        run(site, f"uploads import {tmp_path}/files --app shop")
        assert data(site, "side")["files"] == 3

        edit(site, first, second)
        refused = run(site, "apply --yes", check=False).stderr
        assert f"the content of the files is in {first}," in refused
        copy_folder(server, re.search(r"copy the folder (\S+)", refused)[1])
        assert f"{first}/uploads-" in run(site, "apply --yes --uploads-copied shop").stderr
        on(site, "a", "rm -r /var/cache/colonnade-uploads/side/*; systemctl restart colonnade-uploads-side")
        assert data(site, "side")["files"] == 3
        # The refusal does not come back with the next change.
        edit(site, RENAMED, f'{RENAMED}\nenv.MORE = "1"')
        assert json.loads(run(site, "plan -o json").stdout)["refusals"] == []
        edit(site, IN_BUCKET.format(second), "# no uploads")
        run(site, "apply --yes")


def copy_folder(server, folder):
    keys = server.keys("first", f"{folder}/")
    assert keys
    for key in keys:
        server.request("PUT", f"/second/{key}", body=server.request("GET", f"/first/{key}"))


def test_a_new_app_takes_the_host_once_apply_is_told(site):
    edit(site, RENAMED, "[apps.shop]")
    edit(site, "# no uploads", IN_DATABASE)
    (note,) = json.loads(run(site, "plan -o json").stdout)["data"]
    assert [item["kind"] for item in note["stays"]] == ["database", "uploads", "bucket", "cache", "releases"]
    assert note["stays"][0]["size"] > 0 and note["delete"] == "colonnade delete-data -e lab side"
    printed = run(site, "apply --yes --new-app shop").stderr
    assert printed.index("the database side (") < printed.index(note["delete"]) < printed.index("Plan: ")
    run(site, "deploy --app shop")
    assert data(site, "side") == each(0)
    (finding,) = unused_data(site)
    assert "the database side (" in finding["problem"] and finding["hint"].endswith(note["delete"])


def test_a_removed_app_comes_back_with_its_data(site):
    spec = site.spec.read_text()
    site.spec.write_text(f'{spec}\n[apps.side]\n{KEYS}host = "old.example.com"\n')
    assert "gets the data that the site has under the name side" in run(site, "apply --yes").stderr
    site.await_verdict()
    assert data(site, "old").items() >= {"rows": 3, "cache": 4}.items()
    site.spec.write_text(spec)
    run(site, "apply --yes")


def test_delete_data_asks_and_then_deletes_only_that_app(site):
    assert run(site, "delete-data side", check=False, stdin="").returncode == Exit.NEEDS_CONFIRMATION
    assert 'did you mean "side"?' in run(site, "delete-data sid --yes", check=False).stderr
    # PostgreSQL does not drop a template, so the first run ends half way.
    sql(site, "a", "ALTER DATABASE side_uploads IS_TEMPLATE true")
    assert "side_uploads cannot be dropped" in run(site, "delete-data side --yes", check=False).stderr
    sql(site, "a", "ALTER DATABASE side_uploads IS_TEMPLATE false")
    assert "not deleted: the content of the uploaded files" in run(site, "delete-data side --yes").stdout
    assert databases(site) == {"web", "web_uploads", "shop", "shop_uploads"}
    assert on(site, "a", "find /srv /var/lib/valkey /var/cache -name side") == ""
    assert not unused_data(site)
    assert on(site, "a", "systemctl list-units --failed --no-legend '*side*'") == ""
    assert data(site, "web") == each(1)
    run(site, "plan --exit-code")
    site.await_verdict()
