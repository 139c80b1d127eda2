"""Who lets whom in: certificates of one kind of client are worth nothing elsewhere, and a rotation shuts nobody out."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

import pytest
from cryptography import x509
from cryptography.x509.verification import PolicyBuilder, Store, VerificationError

from colonnade.components.tls.authorities import trusted
from colonnade.components.tls.leaf import issue
from colonnade.design.plan_notes import SHARED_CA
from colonnade.model.authority import Authority
from colonnade.model.layout import Certificate
from colonnade.model.resources import File
from colonnade.model.vault import Vault
from colonnade.spec.secrets.generate import create_ca
from tests.sites import NAMES, TODAY, VAULT, design_of, designed, example, file_of

SERVING = (Authority.SITE, Authority.ETCD)
OLD = replace(VAULT, shared_ca=True)


def certificate(signed_by: Authority) -> Certificate:
    return Certificate("web", "a", "/etc/colonnade/tls/web", "root", "root", ("a",), "a", authority=signed_by)


def other(vault: Vault = VAULT) -> Vault:
    """The same site after a rotation of its CA."""
    key, cert = create_ca("golden", TODAY)
    return replace(vault, ca_key=key, ca_cert=cert, shared_ca=False)


def lets_in(vault: Vault, clients: Authority, certificate: x509.Certificate) -> bool:
    """Whether a daemon that asks for these clients takes the certificate."""
    policy = PolicyBuilder().store(store(vault, clients)).time(TODAY)
    try:
        return bool(policy.build_client_verifier().verify(certificate, []).chain)
    except VerificationError:
        return False


def believes(vault: Vault, servers: Authority, certificate: x509.Certificate) -> bool:
    """Whether a client takes the certificate for the server `a`."""
    policy = PolicyBuilder().store(store(vault, servers)).time(TODAY)
    try:
        return bool(policy.build_server_verifier(x509.DNSName("a")).verify(certificate, []))
    except VerificationError:
        return False


def store(vault: Vault, *authorities: Authority) -> Store:
    return Store(x509.load_pem_x509_certificates(trusted(vault, *authorities).encode()))


def shown(vault: Vault, signed_by: Authority) -> x509.Certificate:
    return x509.load_pem_x509_certificate(issue(vault, certificate(signed_by)).certificate.encode())


@pytest.mark.parametrize("holder", Authority)
@pytest.mark.parametrize("clients", Authority)
def test_a_daemon_lets_in_its_own_clients_alone(holder: Authority, clients: Authority) -> None:
    assert lets_in(VAULT, clients, shown(VAULT, holder)) == (holder is clients is not Authority.SITE)


@pytest.mark.parametrize("holder", Authority)
def test_only_servers_are_taken_for_servers(holder: Authority) -> None:
    assert believes(VAULT, holder, shown(VAULT, holder)) == (holder in SERVING)


def test_the_same_vault_gives_the_same_authorities_which_live_as_long_as_the_sites_own() -> None:
    own = x509.load_pem_x509_certificate(VAULT.ca_cert.encode())
    for authority in Authority:
        assert trusted(VAULT, authority) == trusted(replace(VAULT), authority)
        certificate = x509.load_pem_x509_certificate(trusted(VAULT, authority).encode())
        assert (certificate.not_valid_before_utc, certificate.not_valid_after_utc) == (
            own.not_valid_before_utc,
            own.not_valid_after_utc,
        )
    assert trusted(VAULT, Authority.SITE) == VAULT.ca_cert
    assert len({trusted(VAULT, authority) for authority in Authority}) == len(Authority)


@pytest.mark.parametrize("old", [VAULT, OLD], ids=["a rotation", "the first one of an old site"])
def test_in_each_step_of_a_rotation_every_daemon_takes_the_step_before_and_after(old: Vault) -> None:
    new = other(old)
    steps = [old, replace(old, also=new), replace(new, also=old), new]
    for before, after in pairwise(steps):
        for vault, peer in ((before, after), (after, before)):
            for authority in Authority:
                assert believes(vault, authority, shown(peer, authority)) == (authority in SERVING or peer.shared_ca)
                assert lets_in(vault, authority, shown(peer, authority)) == (
                    authority is not Authority.SITE or peer.shared_ca
                )


def test_after_a_rotation_nothing_of_before_is_taken_and_every_key_is_another() -> None:
    new = other()
    for authority in Authority:
        assert not lets_in(new, authority, shown(VAULT, authority))
        assert not believes(new, authority, shown(VAULT, authority))
        before, after = (issue(vault, certificate(authority)) for vault in (VAULT, new))
        assert before.key != after.key
        assert shown(VAULT, authority).serial_number != shown(new, authority).serial_number


@pytest.mark.parametrize("name", NAMES)
def test_each_listener_with_clients_finds_their_authorities_on_its_server(name: str) -> None:
    design = designed(name)
    for server, listeners in design.layout.listeners_on.items():
        files = {file.path: file.content for _, file in design.servers[server].all(File)}
        for listener in (each for each in listeners if each.clients):
            assert files[listener.trusted_path] == trusted(VAULT, *listener.clients)
            own = [text for path, text in files.items() if path != listener.trusted_path]
            assert any(listener.trusted_path in text for text in own), listener


def test_a_site_with_a_shared_ca_gets_a_warning_and_keeps_its_running_workers() -> None:
    old, new = design_of(example("pair"), OLD), designed("pair")
    assert SHARED_CA in old.notes
    assert SHARED_CA not in new.notes
    # Workers that run since before know only this name.
    assert "verifyhost app.pair.internal" in file_of(old, "a", "/etc/colonnade/endpoints/haproxy.cfg")
    assert "verifyhost app.pair.internal" not in file_of(new, "a", "/etc/colonnade/endpoints/haproxy.cfg")
