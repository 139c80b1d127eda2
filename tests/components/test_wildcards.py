"""A wildcard all the way: who is routed where, which certificate is shown, and how a CA is answered by DNS."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.components.haproxy import CRT_LIST
from colonnade.components.haproxy.host_conditions import is_host, known_hosts
from colonnade.components.public_certificates import DNS, ROOT, SETTINGS
from colonnade.components.public_certificates.dns_providers import debian_packages, option_names, provider_names
from colonnade.components.public_certificates.options import CertificateOptions
from colonnade.model.resources import File, Package
from colonnade.model.site import Site
from colonnade.onhost.programs.public_certificates.dns_record import reason
from tests.sites import VAULT, design_of, example, file_of, with_options

HETZNER = {"provider": "hetzner", "secrets": {"auth_token": "DNS_TOKEN"}}
OPTIONS = CertificateOptions.model_validate({"from": "letsencrypt", "dns": HETZNER})
TOKEN = replace(VAULT, values=(("DNS_TOKEN", "s3cret/token"),))


@pytest.fixture(scope="module")
def site() -> Site:
    """The notes answer to every name below example.com that is no other app's."""
    pair = with_options(example("pair"), OPTIONS)
    guestbook, notes = pair.apps
    return replace(pair, apps=(guestbook, replace(notes, hosts=("*.example.com",))))


def test_a_name_of_its_own_comes_before_a_wildcard(site: Site) -> None:
    condition = is_host(site, "*.example.com")
    matched, others = re.fullmatch(r"{ \S+ -m reg -i (\S+) } !{ \S+ -i (\S+) }", condition).groups()  # type: ignore[union-attr]
    assert others == "pair.example.com"
    assert [bool(re.search(matched, name)) for name in ("ada.example.com", "a.b.example.com", "example.com")] == [
        True,
        False,
        False,
    ]
    assert matched in known_hosts(site)


def test_the_site_knows_the_names_that_a_wildcard_stands_for(site: Site) -> None:
    assert site.answers_to("ada.example.com") and not site.answers_to("a.b.example.com")
    assert site.host_of(site.apps[1]) == "any.example.com"


def test_its_certificate_is_ordered_last_and_shown_for_it(site: Site) -> None:
    design = design_of(site, TOKEN)
    assert json.loads(file_of(design, "a", SETTINGS))["names"] == ["pair.example.com", "*.example.com"]
    assert "/_.example.com.pem *.example.com\n" in file_of(design, "a", CRT_LIST)


def test_the_token_is_in_one_file_that_only_root_reads(site: Site) -> None:
    files = [file for _, file in design_of(site, TOKEN).servers["a"].all(File) if "s3cret" in file.content]
    assert [(file.path, file.mode, file.secret) for file in files] == [(DNS, 0o600, True)]


def test_load_balancers_get_the_library_with_one_provider(site: Site, tmp_path: Path) -> None:
    """It works there without anything else of the operator's."""
    server = design_of(site, TOKEN).servers["a"]
    for _, file in server.all(File):
        if file.path.startswith(f"{ROOT}/lexicon/"):
            path = tmp_path / Path(file.path).relative_to(ROOT)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(file.content)
    assert {path.stem for path in (tmp_path / "lexicon/_private/providers").iterdir()} == {"__init__", "hetzner"}
    program = f"import sys; sys.path.insert(0, {str(tmp_path)!r}); import lexicon.client as c; print(c.__file__)"
    done = subprocess.run([sys.executable, "-I", "-c", program], capture_output=True, text=True, check=True)
    assert done.stdout.startswith(str(tmp_path))
    assert "python3-dnspython" in {package.name for _, package in server.all(Package)}


@pytest.mark.parametrize("provider", provider_names())
def test_every_provider_says_what_it_wants_to_know(provider: str) -> None:
    assert option_names(provider)
    assert all(name.startswith("python3-") for name in debian_packages(provider))


def test_errors_of_a_provider_do_not_repeat_secrets() -> None:
    error = ValueError("401 for https://api.example.com/?user=7&token=s3cret%2Ftoken, s3cret/token")
    assert reason(error, {"secrets": {"auth_token": "s3cret/token"}}) == (
        "ValueError: 401 for https://api.example.com/?user=7&token=…, …"
    )
