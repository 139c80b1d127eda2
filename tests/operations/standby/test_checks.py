"""The checks that `doctor`, the rehearsal and `take-over` share."""

import asyncio
import subprocess
from dataclasses import replace
from types import SimpleNamespace

import pytest

from colonnade.components.standby.api import applied_digest, takeover_checks
from colonnade.components.standby.paths import ROOT
from colonnade.errors import UserError
from colonnade.model.probe import Output
from colonnade.observe.doctor.diagnose import diagnostics_of
from colonnade.operations.standby import checks
from colonnade.operations.standby.site_servers import SiteServers
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from tests.operations.standby.pairs import SECRETS, designed, write_pair
from tests.sites import file_of

UPLOADS = """[apps.web.uploads]
path = "media"
bucket = "https://fsn1.your-objectstorage.com/media"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""
GAUGES = "1000\nfollows 1\npartner_up 0\noutdated 1\nreplayed_timestamp_seconds 990"


@pytest.fixture(scope="module")
def design(tmp_path_factory):
    spec = write_pair(tmp_path_factory.mktemp("pair"))
    lines = [line for line in spec.read_text().splitlines(keepends=True) if not line.startswith("uploads")]
    spec.write_text("".join(lines) + UPLOADS)
    return designed(spec, "standby")


@pytest.fixture
def obstacles(design, monkeypatch):
    """Returns the problems of a standby whose partner is down, and whose other answers are good unless given."""
    layout = design.layout
    (server,), digest = layout.site.servers, applied_digest(layout.site.partner, SECRETS)
    good = {"the follower": GAUGES, "the spec": f"{digest} {digest}", "the disk": f"1 {10**12}", "releases": "web.json"}

    def obstacles(answers, vault=SECRETS, *, accept=False):
        async def run_commands(remote, commands):
            texts = {check.command: (good | answers).get(check.name, "") for check in takeover_checks(layout, server)}
            return {command: Output(text is None, (text or "").format(digest)) for command, text in texts.items()}

        monkeypatch.setattr(checks, "run_commands", run_commands)
        session = SimpleNamespace(site=layout.site, layout=lambda: replace(layout, vault=vault))
        servers = SiteServers(session, Fleet({"s1": Remote(server, None, sudo=False)}))
        findings = asyncio.run(checks.read_obstacles(servers))
        if accept:
            session.log = (logged := []).append
            checks.accept_obstacles(servers, findings, ignore=False)
            return logged
        return [finding.problem for finding in findings]

    return obstacles


def test_a_partner_that_is_down_is_no_obstacle(obstacles):
    assert obstacles({}) == []


@pytest.mark.parametrize(
    ("answers", "words"),
    [
        ({"the spec": "newer {}"}, "another spec or other secrets than this checkout"),
        ({"the spec": "{} older"}, "another spec or other secrets than this site"),
        ({"the spec": None}, "the spec: cannot be checked"),
        ({"the follower": GAUGES.replace("990", "100")}, "it gets no newer WAL"),
        ({"extensions": "web vector"}, "uses the extension vector"),
        ({"releases": ""}, "has no release of web"),
        ({"providers": "static.7.clients.your-server.de."}, "the bucket with the uploads of web is at Hetzner"),
    ],
)
def test_each_obstacle_is_found(obstacles, answers, words):
    (problem,) = obstacles(answers)
    assert words in problem


def test_a_takeover_that_worked_in_0_4_is_warned_of_a_long_ttl_and_a_common_provider_and_goes_on(obstacles):
    answers = {"TTLs": "shop.example.com 3600", "providers": "static.7.clients.your-server.de."}
    ttl, provider = (line for line in obstacles(answers, accept=True) if line.startswith("warning: "))
    assert "a TTL of 3600 s" in ttl and "is at Hetzner" in provider
    with pytest.raises(UserError, match="is not ready to take over"):
        obstacles(answers | {"releases": ""}, accept=True)


def test_a_secrets_file_that_production_does_not_have_is_found(obstacles):
    (problem,) = obstacles({}, replace(SECRETS, revision=SECRETS.revision + 1))
    assert "than this checkout" in problem


def test_doctor_has_all_checks(design):
    layout, server = design.layout, design.layout.site.servers[0]
    asked = {(check.name, check.command) for check in diagnostics_of(layout, server, stands_by=True)}
    assert {(check.name, check.command) for check in takeover_checks(layout, server)} < asked


def test_the_applied_digest_is_read_from_the_settings_of_the_watch(design, tmp_path):
    layout = design.layout
    (tmp_path / "watch.json").write_text(file_of(design, "s1", f"{ROOT}/watch.json"))
    (command,) = [
        check.command for check in takeover_checks(layout, layout.site.servers[0]) if check.name == "the spec"
    ]
    read = command.partition(" && ")[2].replace(ROOT, str(tmp_path))
    assert subprocess.check_output(["sh", "-c", read], text=True).strip() == applied_digest(
        layout.site.partner, SECRETS
    )
