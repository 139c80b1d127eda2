"""Every key that takes a size reads the same spellings, with the same meaning."""

from __future__ import annotations

import re

import pytest

from colonnade.components.local_proxy.options import LocalProxyOptions
from colonnade.components.nginx.options import NginxOptions
from colonnade.components.prometheus.options import PrometheusOptions
from colonnade.design.plan_notes import plan_notes
from colonnade.errors import UserError
from colonnade.model.sizes import size_in_bytes, size_text
from colonnade.onhost.lib.sizes import format_size
from tests.docs.pages import PAGES, ROOT, name
from tests.sites import VAULT
from tests.spec.conftest import ALL, APP, HEAD, Loads

DISK = '[apps.search]\npath = "."\ncommand = "serve"\nprivate = true\nservers = "a"\ndisk.path = "data"\ndisk.size'
OTHER_SPELLING = re.compile(
    r'\b(?:max_body|max_memory|size|disk|replica_lag) = "\d+(?:[kmg]|[kKmMgGT][bB])"|"\d+(?:[kmg]b|[MGT]B)"` \|'
)


KEYS = (
    *("max_body", "memory", "tmp_size", "cache.max_memory", 'uploads.path = "media"\nuploads.size', DISK),
    *("[web]\nmax_body", "[web]\naccess_log", "[cache]\nmax_memory", "[endpoints]\nreplica_lag"),
    *("[monitor]\ndisk", "[base]\njournal"),
)


def site_with(loads, key, size):
    site = loads(f'{HEAD}{ALL}{APP}{key} = "{size}"\n').site
    return site.apps, site.options


@pytest.mark.parametrize("key", KEYS)
def test_all_spellings_give_the_same_site(loads: Loads, key: str) -> None:
    site = site_with(loads, key, "512G")
    for size in ("512g", "512gb", "512 GiB", "524288MB", "0.5TB"):
        assert site_with(loads, key, size) == site, size
    assert site_with(loads, key, "513G") != site


def test_daemons_get_only_the_units_that_they_know(loads: Loads) -> None:
    lines = '[web]\nmax_body = "1T"\n[monitor]\ndisk = "1.5g"\n[endpoints]\nreplica_lag = "64k"\n'
    option = loads(HEAD + ALL + APP + lines).site.option
    sizes = option(NginxOptions).max_body, option(PrometheusOptions).disk, option(LocalProxyOptions).replica_lag
    assert sizes == ("1024g", "1536MB", "64kB")
    assert site_with(loads, "max_body", "1048576") == site_with(loads, "max_body", "1M")


@pytest.mark.parametrize(
    ("key", "size", "problem", "hint"),
    [
        ("memory", "2048", '"2048" has no unit', 'write "2048M" or "2048G"'),
        ("memory", "0M", "expected at least 1M", '"1M"'),
        ("memory", "1.3G", "expected a whole number of M", '"1332M"'),
        (DISK, "500M", "expected at least 1G", '"1G"'),
        (DISK, "1,5G", "expected a size", "colonnade explain"),
        ("max_body", "99999999999G", "more than a server can count", "smaller"),
        ("max_body", "-1M", "expected a size", "colonnade explain"),
    ],
)
def test_an_unclear_size_is_refused(loads: Loads, key: str, size: str, problem: str, hint: str) -> None:
    with pytest.raises(UserError, match=problem) as caught:
        site_with(loads, key, size)
    assert hint in caught.value.hint


def test_a_stated_default_changes_nothing(loads: Loads) -> None:
    stated = '[web]\nmax_body = "16M"\n[monitor]\ndisk = "2G"\n[endpoints]\nreplica_lag = "1M"\n'
    assert loads(HEAD + ALL + APP + stated).site.options == loads().site.options


@pytest.mark.parametrize(
    ("size", "shown"), [("16m", "16M"), ("2048mb", "2G"), ("1536M", "1536M"), ("64kB", "64K"), ("1000", "1000")]
)
def test_messages_have_one_spelling(size: str, shown: str) -> None:
    assert size_text(size_in_bytes(size)) == shown


@pytest.mark.parametrize(
    ("size", "text"),
    [(0, "0 B"), (1023, "1,023 B"), (1234, "1.2 kB"), (56e6, "53.4 MB"), (768 << 20, "768 MB"), (4 << 40, "4 TB")],
)
def test_a_size_is_printed_in_its_largest_unit(size: float, text: str) -> None:
    assert format_size(size) == text


def test_a_printed_size_means_the_same_in_the_spec() -> None:
    for size in ("512K", "768M", "1.5G", "10G", "2T"):
        assert size_in_bytes(format_size(size_in_bytes(size))) == size_in_bytes(size)
    assert format_size(size_in_bytes("3.75G"), "MB") == "3,840 MB"


def test_no_message_divides_bytes_by_itself() -> None:
    by_hand = re.compile(r"(/ |>> )[^{}]*\} [kMGT]B")
    files = (ROOT / "src/colonnade").rglob("*.py")
    assert [file.name for file in files if by_hand.search(file.read_text())] == [], "use format_size"


def test_the_manual_and_the_examples_have_one_spelling() -> None:
    files = [*(page for page in PAGES if page.name != "CHANGELOG.md"), *ROOT.glob("examples/*/*.toml")]
    assert [(name(file), size) for file in files for size in OTHER_SPELLING.findall(file.read_text())] == []


@pytest.mark.parametrize(
    ("lines", "warnings"),
    [
        ('max_body = "100m"\ntmp_size = "20M"', ["max_body is 100M and tmp_size is 20M"]),
        ('memory = "512M"\n[web]\nmax_body = "1G"', ["max_body is 1G and memory is 512M"]),
        ('max_body = "0"\nmemory = "512M"', ["max_body is unlimited and memory is 512M"]),
        ('max_body = "1024M"\nmemory = "2G"\ntmp_size = "1G"\n[web]\nmax_body = "4G"', []),
        ('max_body = "1G"\nmemory = "512M"\nenv.TMPDIR = "/var/tmp"', []),
        ('max_body = "1G"', []),
    ],
)
@pytest.mark.parametrize("servers", [ALL, '[servers]\nall = { a = "10.0.0.11" }\n'], ids=["three", "one"])
def test_a_body_that_does_not_fit_is_a_warning(loads: Loads, servers: str, lines: str, warnings: list[str]) -> None:
    site = loads(f'name = "shop"\ndomain = "shop.example.com"\n{servers}{APP}{lines}\n').site
    notes = [note.text for note in plan_notes(site, VAULT) if note.severity == "warning"]
    assert re.findall(r"web: (max_body[^,]+)", "\n".join(notes)) == warnings
