"""Certificates that browsers trust: ordered once for all load balancers, and kept until there is a newer one."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest
import requests
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256

from colonnade.components.haproxy import CONFIG, CRT_LIST
from colonnade.components.public_certificates import SETTINGS
from colonnade.components.public_certificates.options import CertificateOptions
from colonnade.components.public_certificates.probes import read_certificate
from colonnade.components.shared.readings import CERTIFICATE_METRIC
from colonnade.model.probe import Output, Status
from colonnade.onhost.lib.metrics import as_text
from colonnade.onhost.programs.public_certificates import metrics, order, renew
from tests.sites import LETSENCRYPT, VAULT, design_of, designed, example, file_of, with_options

NAME = "shop.example.com"


@dataclass
class Authority:
    """Stands in for a CA, and for the network between load balancers."""

    served: dict[str, list[x509.Certificate]] = field(default_factory=dict)
    """What neighbours show, by address."""
    orders: int = 0
    works: bool = True
    key: ec.EllipticCurvePrivateKey = field(default_factory=lambda: ec.generate_private_key(ec.SECP256R1()))

    def sign(
        self, public: ec.EllipticCurvePublicKey, age: timedelta = timedelta(0), key_id: bytes = b"", serial: int = 0
    ) -> x509.Certificate:
        start = datetime.now(UTC) - age - timedelta(hours=1)
        issuer = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "Fake CA")])
        builder = x509.CertificateBuilder(issuer, x509.Name([]), public, serial or x509.random_serial_number())
        if key_id:
            builder = builder.add_extension(x509.AuthorityKeyIdentifier(key_id, None, None), critical=False)
        builder = builder.not_valid_before(start).not_valid_after(start + timedelta(days=90))
        return builder.sign(self.key, SHA256())


class Lab(renew.Balancer):
    """A load balancer without HAProxy, whose orders the stand-in signs."""

    authority: Authority

    def order(self, name: str) -> renew.Certificate | None:
        self.authority.orders += 1
        if not self.authority.works:
            return None
        key = self.private_key(name, time.time())
        new = renew.Certificate([self.authority.sign(key.public_key())], key)
        self.install(name, new)
        return new


@pytest.fixture
def authority(monkeypatch: pytest.MonkeyPatch) -> Authority:
    authority = Authority()
    monkeypatch.setattr(renew, "served_chain", lambda address, name: authority.served.get(address, []))
    monkeypatch.setattr(renew, "TURN", 0)
    return authority


@pytest.fixture
def balancer(authority: Authority, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Lab]:
    design = design_of(with_options(example("guestbook"), LETSENCRYPT))
    settings = json.loads(file_of(design, "lb1", SETTINGS))
    placeholder = file_of(design, "lb1", settings["placeholder"])
    (tmp_path / "own.pem").write_text(placeholder)
    (tmp_path / "seed").write_text("seed")
    changes = {"folder": str(tmp_path), "placeholder": str(tmp_path / "own.pem"), "haproxy": str(tmp_path / "none")}
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path))
    balancer = Lab(settings | changes)
    balancer.authority = authority
    yield balancer


def review(balancer: Lab) -> renew.Certificate | None:
    """What each run of the timer does for one name."""
    return renew.renew(balancer, NAME, balancer.newest(NAME, balancer.current(NAME)))


def test_the_first_run_orders_and_the_next_ones_do_not(balancer: Lab, authority: Authority) -> None:
    first = review(balancer)
    assert first and first.issuer == "CN=Fake CA"
    assert (review(balancer), authority.orders) == (first, 1)


def test_a_neighbours_certificate_is_taken_over(balancer: Lab, authority: Authority) -> None:
    key = balancer.private_key(NAME, time.time())
    authority.served[balancer.neighbours[0]] = [authority.sign(key.public_key())]
    taken = review(balancer)
    assert taken and taken.chain == authority.served[balancer.neighbours[0]]
    assert authority.orders == 0
    assert renew.parse((Path(balancer.folder) / f"{NAME}.pem").read_bytes()).chain == taken.chain


def test_a_certificate_for_another_key_is_not(balancer: Lab, authority: Authority) -> None:
    stranger = ec.generate_private_key(ec.SECP256R1())
    authority.served[balancer.neighbours[0]] = [authority.sign(stranger.public_key())]
    review(balancer)
    assert authority.orders == 1


@pytest.mark.parametrize(("days", "orders"), [(59, 0), (61, 1), (95, 1)])
def test_it_is_renewed_when_a_third_of_its_life_is_left(
    balancer: Lab, authority: Authority, days: int, orders: int
) -> None:
    age = timedelta(days=days)
    key = balancer.private_key(NAME, time.time() - age.total_seconds())
    balancer.install(NAME, renew.Certificate([authority.sign(key.public_key(), age)], key))
    review(balancer)
    assert authority.orders == orders


# The example of RFC 9773, 4.1.
KEY_ID, SERIAL = bytes.fromhex("69885B6B87464041E1B37B847BA0AE2CDE01C8D4"), 0x87654321
INFO = "/info/aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE"


@pytest.fixture
def pages(balancer: Lab) -> Iterator[dict[str, object]]:
    """The CA's answers by path. Each is given once."""
    answers: dict[str, object] = {}

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200 if self.path in answers else 404)
            self.send_header("Retry-After", "21600")
            self.end_headers()
            self.wfile.write(json.dumps(answers.pop(self.path, {})).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        balancer.directory = f"http://127.0.0.1:{server.server_port}/directory"
        answers["/directory"] = {"renewalInfo": f"http://127.0.0.1:{server.server_port}/info"}
        yield answers
        server.shutdown()


def install_aged(balancer: Lab, days: int) -> renew.Certificate:
    age = timedelta(days=days)
    key = balancer.private_key(NAME, time.time() - age.total_seconds())
    certificate = renew.Certificate([balancer.authority.sign(key.public_key(), age, KEY_ID, SERIAL)], key)
    balancer.install(NAME, certificate)
    return certificate


def window(start: int, end: int) -> object:
    """In days from now."""
    times = (f"{datetime.now(UTC) + timedelta(days=days):%Y-%m-%dT%H:%M:%SZ}" for days in (start, end))
    return {"suggestedWindow": dict(zip(("start", "end"), times, strict=True))}


@pytest.mark.parametrize(
    ("days", "answer", "orders"),
    [(10, window(-2, -1), 1), (10, window(1, 2), 0), (0, window(-2, -1), 0), (10, window(-1, -2), 0), (10, [], 0)],
    ids=["revoked", "later", "first day", "backwards", "nonsense"],
)
def test_the_ca_can_ask_for_an_early_renewal(
    balancer: Lab, authority: Authority, pages: dict[str, object], days: int, answer: object, orders: int
) -> None:
    install_aged(balancer, days)
    pages[INFO] = answer
    assert review(balancer) and review(balancer)
    assert (authority.orders, pages) == (orders, {})


@pytest.mark.parametrize(("start", "shown"), [(3, 3), (70, 49)])
def test_status_shows_the_earlier_day_and_the_ca_is_asked_when_it_says(
    balancer: Lab, pages: dict[str, object], start: int, shown: int
) -> None:
    certificate, directory = install_aged(balancer, 10), dict(pages)
    pages[INFO] = window(start, start + 1)
    review(balancer)
    assert (balancer.describe(NAME, certificate)["renewal"] - time.time()) // 86400 == shown
    pages |= directory
    review(balancer)
    assert pages == directory


def test_while_the_ca_is_down_the_old_one_stays(balancer: Lab, authority: Authority) -> None:
    age = timedelta(days=80)
    key = balancer.private_key(NAME, time.time() - age.total_seconds())
    old = renew.Certificate([authority.sign(key.public_key(), age)], key)
    balancer.install(NAME, old)
    authority.works = False
    kept = review(balancer)
    assert kept and kept.chain == old.chain and authority.orders == 1


def test_after_a_change_of_the_ca_another_one_is_ordered_at_once(balancer: Lab, authority: Authority) -> None:
    old = review(balancer)
    balancer.directory = "https://ca.example.com/directory"
    new = review(balancer)
    assert old and new and new.chain != old.chain and authority.orders == 2


def test_without_any_the_sites_own_stands_in(balancer: Lab, authority: Authority) -> None:
    authority.works = False
    assert review(balancer) is None
    assert (Path(balancer.folder) / f"{NAME}.pem").read_text() == (Path(balancer.folder) / "own.pem").read_text()


def test_a_ca_that_cannot_be_reached_has_refused_nothing() -> None:
    """The ACME client raises errors of its own while it handles those of the network."""
    hidden = ValueError("Requesting ca.example.com/directory: No route to host")
    hidden.__context__ = requests.ConnectionError()
    assert not order.was_refused(hidden)
    assert order.was_refused(ValueError("no certificate for this name"))


def test_haproxy_answers_every_challenge_before_it_redirects() -> None:
    design = design_of(with_options(example("guestbook"), LETSENCRYPT))
    text = file_of(design, "lb1", CONFIG)
    frontend = text.partition("\nfrontend http\n")[2]
    assert 0 < frontend.index("acme-challenge") < frontend.index("redirect scheme https")
    assert file_of(design, "lb1", CRT_LIST).splitlines()[0].endswith(" lb.guestbook.internal")
    assert "acme-challenge" not in file_of(designed("guestbook"), "lb1", CONFIG)


@pytest.mark.parametrize(
    ("known", "status", "words"),
    [
        ({}, Status.DOWN, "no certificate was ordered yet"),
        ({"end": 0, "error": "no DNS record"}, Status.DOWN, "browsers warn: no DNS record"),
        ({"end": 1e9, "issuer": "CN=R3"}, Status.DOWN, "browsers warn: it expired on 2001-09-09"),
        ({"end": 4e9, "issuer": "CN=R3"}, Status.OK, "until 2096-10-02 07:06 UTC, signed by CN=R3"),
        ({"end": 4e9, "issuer": "CN=R3", "renewal": 3e9}, Status.OK, "renewed from 2065-01-24 on"),
        ({"end": 4e9, "issuer": "CN=R3", "error": "too many"}, Status.DEGRADED, "not renewed: too many"),
    ],
)
def test_status_repeats_what_the_ca_said(known: dict[str, object], status: Status, words: str) -> None:
    reading = read_certificate(NAME, Output(0, json.dumps({NAME: known})))
    assert reading[0] is status and words in reading[1]


def test_metrics_name_the_issuer_and_the_error() -> None:
    known = {"start": 1e9, "end": 2e9, "renewal": 1.7e9, "issuer": 'CN="R3"', "error": "no\tDNS\nrecord"}
    lines = as_text(metrics.samples({NAME: known}), metrics.HELP).splitlines()
    assert f'{CERTIFICATE_METRIC}end_timestamp_seconds{{name="{NAME}"}} 2000000000' in lines
    assert lines[-1] == f'{CERTIFICATE_METRIC}info{{name="{NAME}",issuer="CN=\\"R3\\"",error="no DNS record"}} 1'


def test_the_account_is_the_same_on_all_load_balancers_and_another_for_another_ca() -> None:
    staging = CertificateOptions.model_validate({"from": "letsencrypt-staging"})
    one, other = (design_of(with_options(example("guestbook"), options), VAULT) for options in (LETSENCRYPT, staging))
    assert file_of(one, "lb1", CONFIG) == file_of(one, "lb2", CONFIG) != file_of(other, "lb1", CONFIG)
