"""A wildcard all the way: who is routed where, which certificate is shown, and how a CA is answered by DNS."""

from __future__ import annotations

import json
import re
import subprocess
import sysconfig
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest

from colonnade.components.haproxy import CRT_LIST
from colonnade.components.haproxy.host_conditions import is_host, known_hosts
from colonnade.components.public_certificates import DNS, ROOT, SETTINGS
from colonnade.components.public_certificates.dns_providers import debian_packages, option_names, provider_names
from colonnade.components.public_certificates.options import CertificateOptions
from colonnade.model.resources import File, Package
from colonnade.model.site import Site
from colonnade.onhost.programs.public_certificates.dns_record import reason
from tests.sites import VAULT, design_of, example, file_of, install_program, with_options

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


def install_dns_record(server_design, folder):
    """Installs the program and its library. Its Python has the tests' libraries but lexicon, and asks no DNS."""
    for _, file in server_design.servers["a"].all(File):
        if file.path.startswith(f"{ROOT}/lexicon/"):
            path = folder / Path(file.path).relative_to(ROOT)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(file.content)
    (debian := folder / "debian").mkdir()
    for library in Path(sysconfig.get_path("purelib")).iterdir():
        if "lexicon" not in library.name:
            (debian / library.name).symlink_to(library)
    program = install_program(server_design, "a", f"{ROOT}/dns-record", folder)
    stand_ins = f"import sys\nsys.path.append('{debian}')\nimport dns.resolver\n"
    stand_ins += "dns.resolver.zone_for_name = lambda name: dns.name.from_text('example.com')\n"
    program.write_text(program.read_text().replace(" -I\n", " -IS\n").replace("import sys\n", stand_ins))
    return program


def test_load_balancers_get_the_library_with_one_provider(site: Site) -> None:
    server = design_of(site, TOKEN).servers["a"]
    providers = {Path(file.path).stem for _, file in server.all(File) if "/lexicon/_private/providers/" in file.path}
    assert providers == {"__init__", "hetzner"}
    assert "python3-dnspython" in {package.name for _, package in server.all(Package)}


@pytest.mark.slow
def test_the_program_finds_the_library_beside_its_launcher(site, tmp_path):
    with HTTPServer(("127.0.0.1", 0), BaseHTTPRequestHandler) as provider:
        Thread(target=provider.serve_forever, args=(0.01,), daemon=True).start()
        url = f"http://127.0.0.1:{provider.server_port}"
        dns = {"provider": "directadmin", "options": {"endpoint": url}, "secrets": {"auth_password": "DNS_TOKEN"}}
        options = CertificateOptions.model_validate({"from": "letsencrypt", "dns": dns})
        design = design_of(with_options(site, options), TOKEN)
        (tmp_path / "dns").write_text(file_of(design, "a", DNS))
        command = [install_dns_record(design, tmp_path), "remove", "_acme-challenge.example.com", "value"]
        done = subprocess.run(command, env={"CREDENTIALS_DIRECTORY": tmp_path}, capture_output=True, text=True)
        provider.shutdown()
    assert done.returncode == 1 and "HTTPError: 501" in done.stderr and url in done.stderr, done.stderr


@pytest.mark.parametrize("provider", provider_names())
def test_every_provider_says_what_it_wants_to_know(provider: str) -> None:
    assert option_names(provider)
    assert all(name.startswith("python3-") for name in debian_packages(provider))


def test_errors_of_a_provider_do_not_repeat_secrets() -> None:
    error = ValueError("401 for https://api.example.com/?user=7&token=s3cret%2Ftoken, s3cret/token")
    assert reason(error, {"secrets": {"auth_token": "s3cret/token"}}) == (
        "ValueError: 401 for https://api.example.com/?user=7&token=…, …"
    )
