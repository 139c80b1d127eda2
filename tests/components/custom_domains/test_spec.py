"""The key `custom_domains`: what `check` says of it, what servers get for it, and what `status` and `doctor` print."""

import json
import re

import pytest

from colonnade.cli.output.status import as_text
from colonnade.components.custom_domains import SETTINGS
from colonnade.components.custom_domains.probes import read_domains, read_lists
from colonnade.components.haproxy import CONFIG
from colonnade.errors import UserError
from colonnade.model.diagnostic import Answer
from colonnade.model.probe import Output, Reading, Status
from colonnade.observe.status import judge
from colonnade.spec import load
from tests.sites import design_of, designed, example, file_of

SITE = """name = "shop"
domain = "shop.example.com"
servers.all = { a = "203.0.113.11", b = "203.0.113.12", c = "203.0.113.13" }
"""
APP = '[apps.web]\npath = "."\ncommand = "serve"\n'
KEY = 'custom_domains = "/internal/domains"\n'


def loaded(folder, app, site=""):
    (folder / "colonnade.toml").write_text(SITE + site + APP + app)
    return load(folder / "colonnade.toml")


@pytest.mark.parametrize(
    ("app", "words"),
    [
        ('custom_domains = "/"', "a path below /"),
        ('custom_domains = "/domains?all"', "without a query"),
        ('custom_domains = "/-/domains"', "reserved for the site's own pages"),
        (KEY + 'prefix = "/api"', "not below the app's prefix /api"),
        (KEY + 'prefix = "/internal/domains"', "would close all of /internal/domains"),
        (KEY + "private = true", "a private app has an address of its own"),
    ],
)
def test_a_page_that_cannot_work_is_refused(tmp_path, app, words):
    with pytest.raises(UserError, match=f"apps.web.custom_domains: .*{words}"):
        loaded(tmp_path, app)


@pytest.mark.parametrize(("site", "warns"), [("", True), ('certificates.from = "letsencrypt"\n', False)])
def test_check_warns_without_a_public_ca(tmp_path, site, warns):
    assert any("get no certificate" in note.text for note in loaded(tmp_path, KEY, site).notes) == warns


def test_a_site_without_the_key_gets_nothing_for_it():
    assert dict(designed("trio").servers["a"].components).get("custom_domains", ()) == ()


def test_the_rules_of_the_first_host_that_is_not_redirected_hold_on_custom_domains(tmp_path):
    hosts = 'host = ["old.example.com", "shop.example.com", "staff.example.com"]\n'
    rules = """redirects."old.example.com" = "shop.example.com"
access.first = { host = "*.example.com", path = "/admin", allow = ["198.51.100.0/24"] }
access.staff = { host = "staff.example.com", allow = ["198.51.100.0/24"] }
"""
    config = file_of(design_of(loaded(tmp_path, KEY + hosts, rules).site), "a", CONFIG)
    assert re.findall(r"acl (\S+)-host var\(txn.listed_by\) -m str web", config) == [
        "access.custom_domains.web",
        "access.first",
    ]


def test_behind_a_cdn_the_addresses_of_the_site_do_not_count(tmp_path):
    behind = 'ssh.allow = ["198.51.100.7"]\nbalance = { front = ["192.0.2.0/24"], client = "CF-Connecting-IP" }\n'
    settings = [file_of(design_of(loaded(tmp_path, KEY, site).site), "a", SETTINGS) for site in ("", behind)]
    assert [len(json.loads(text)["site_addresses"]) for text in settings] == [3, 0]


def test_status_shows_names_with_problems_and_stays_healthy():
    names = {f"shop{number}.example.org": {"state": "pending", "reason": "its DNS fails"} for number in range(12)}
    listing = {"read_at": 1, "problem": "no answer", "names": {**names, "ada.example.org": {"state": "active"}}}
    reading = Reading(
        "custom_domains", "custom domains of web", *read_domains("web", Output(0, json.dumps({"web": listing})))
    )
    assert reading.status is Status.OK
    lines = as_text(example("trio"), judge(example("trio"), dict.fromkeys("abc", (reading,)), ())).splitlines()
    first = lines.index("  custom domains of web: 1 of 13 active; no answer")
    assert lines[first + 1] == "    shop0.example.org is pending: its DNS fails"
    assert lines[first + 11] == "    and 2 more, which -o json lists"


@pytest.mark.parametrize(("read_at", "problems"), [(0, 0), (9000, 0), (1000, 1)])
def test_doctor_finds_a_list_that_has_stopped_working(read_at, problems):
    text = json.dumps({"web": {"read_at": read_at, "problem": "no answer", "names": {}}})
    assert len(list(read_lists(Answer(10_000, text)))) == problems
