"""Certificates from elsewhere: what does not fit is said before a visitor sees it."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, pkcs12
from cryptography.x509.oid import ExtendedKeyUsageOID

from colonnade.components.haproxy import CRT_LIST
from colonnade.components.public_certificates.bought import STATE
from colonnade.components.public_certificates.names import bought_path
from colonnade.components.public_certificates.probes import read_certificate
from colonnade.components.shared.private_keys import as_pem
from colonnade.components.tls.authorities import ca_certificate
from colonnade.errors import UserError
from colonnade.model.probe import Output
from colonnade.spec import Loaded
from colonnade.spec.secrets.store import doubtful_certificates, open_vault, set_secret
from tests.sites import design_of, file_of
from tests.spec.conftest import ALL

Loads = Callable[[str], Loaded]
NOW = datetime.now(UTC)
SPEC = ALL + '\n[certificates]\nca = "ca.pem"\n[certificates.files."NAME"]\nchain = "chain.pem"\nkey = "SHOP_KEY"\n'


def bought(folder: Path, name: str, days: int = 90, *, with_intermediate: bool = True) -> ec.EllipticCurvePrivateKey:
    """Writes the files of a certificate that a company's CA has signed, and returns its key."""
    root, between, own = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
    ca = ca_certificate("Corp root", root, 1, NOW - timedelta(days=1000), NOW + timedelta(days=1000))
    intermediate = signed("Corp issuer", between, ca, root, days, x509.BasicConstraints(ca=True, path_length=0), [])
    leaf = signed(name, own, intermediate, between, days, x509.BasicConstraints(ca=False, path_length=None), [name])
    chain = [leaf, intermediate] if with_intermediate else [leaf]
    (folder / "ca.pem").write_text(ca.public_bytes(Encoding.PEM).decode())
    (folder / "chain.pem").write_text("".join(link.public_bytes(Encoding.PEM).decode() for link in chain))
    return own


def pfx(folder: Path, key: ec.EllipticCurvePrivateKey) -> None:
    """Writes chain.pfx from the chain and its key, as Windows exports it: the CA's own certificate first."""
    leaf, *others = x509.load_pem_x509_certificates((folder / "chain.pem").read_bytes())
    root = x509.load_pem_x509_certificate((folder / "ca.pem").read_bytes())
    encryption = BestAvailableEncryption(b"open sesame")
    data = pkcs12.serialize_key_and_certificates(b"shop", key, leaf, [root, *others], encryption)
    (folder / "chain.pfx").write_bytes(data)


def signed(
    name: str,
    key: ec.EllipticCurvePrivateKey,
    issuer: x509.Certificate,
    by: ec.EllipticCurvePrivateKey,
    days: int,
    constraints: x509.BasicConstraints,
    names: list[str],
) -> x509.Certificate:
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    builder = x509.CertificateBuilder(issuer.subject, subject, key.public_key(), x509.random_serial_number())
    builder = builder.not_valid_before(NOW - timedelta(days=100)).not_valid_after(NOW + timedelta(days=days))
    builder = builder.add_extension(constraints, critical=True)
    builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(by.public_key()), critical=False)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(n) for n in names]), critical=False)
        usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
        builder = builder.add_extension(usage, critical=False)
    return builder.sign(by, SHA256())


def problem(loaded: Loaded) -> str:
    with pytest.raises(UserError) as error:
        open_vault(loaded, NOW)
    return str(error.value)


def doubt(loaded: Loaded) -> str:
    """The site can be used all the same."""
    (found,) = doubtful_certificates(loaded, open_vault(loaded, NOW))
    return found.text


def test_one_that_fits_is_shown_for_its_names(loads: Loads, tmp_path: Path) -> None:
    key = bought(tmp_path, "*.example.com")
    loaded = loads(SPEC.replace("NAME", "*.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(key))
    design = design_of(loaded.site, open_vault(loaded, NOW))
    assert "bought/_.example.com.pem shop.example.com\n" in file_of(design, "a", CRT_LIST)
    reading = read_certificate("*.example.com", Output(0, file_of(design, "a", STATE)))
    assert reading[1].endswith("signed by CN=Corp issuer")


def test_a_pfx_file_has_both(loads: Loads, tmp_path: Path) -> None:
    pfx(tmp_path, bought(tmp_path, "shop.example.com"))
    loaded = loads(SPEC.replace("NAME", "shop.example.com").replace("chain.pem", "chain.pfx"))
    set_secret(loaded, "SHOP_KEY", "open sesame")
    text = file_of(design_of(loaded.site, open_vault(loaded, NOW)), "a", bought_path("shop.example.com"))
    assert text.startswith((tmp_path / "chain.pem").read_text()) and "-----BEGIN PRIVATE KEY-----" in text


def test_a_wrong_password_of_a_pfx_file(loads: Loads, tmp_path: Path) -> None:
    pfx(tmp_path, bought(tmp_path, "shop.example.com"))
    loaded = loads(SPEC.replace("NAME", "shop.example.com").replace("chain.pem", "chain.pfx"))
    set_secret(loaded, "SHOP_KEY", "open barley")
    assert "the secret SHOP_KEY is not the password of the PFX file" in problem(loaded)


def test_a_pfx_file_without_an_intermediate(loads: Loads, tmp_path: Path) -> None:
    pfx(tmp_path, bought(tmp_path, "shop.example.com", with_intermediate=False))
    loaded = loads(SPEC.replace("NAME", "shop.example.com").replace("chain.pem", "chain.pfx"))
    set_secret(loaded, "SHOP_KEY", "open sesame")
    assert "browsers do not trust it" in doubt(loaded)


def test_a_key_of_another_certificate(loads: Loads, tmp_path: Path) -> None:
    bought(tmp_path, "shop.example.com")
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(ec.generate_private_key(ec.SECP256R1())))
    assert "the secret SHOP_KEY is the key of another certificate" in problem(loaded)


def test_a_missing_intermediate(loads: Loads, tmp_path: Path) -> None:
    key = bought(tmp_path, "shop.example.com", with_intermediate=False)
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(key))
    assert "browsers do not trust it" in doubt(loaded)


def test_a_file_that_begins_with_the_ca(loads: Loads, tmp_path: Path) -> None:
    key = bought(tmp_path, "shop.example.com")
    leaf, intermediate = x509.load_pem_x509_certificates((tmp_path / "chain.pem").read_bytes())
    (tmp_path / "chain.pem").write_text("".join(c.public_bytes(Encoding.PEM).decode() for c in (intermediate, leaf)))
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(key))
    assert "its first certificate has no host name" in problem(loaded)


def test_a_name_that_it_does_not_cover(loads: Loads, tmp_path: Path) -> None:
    key = bought(tmp_path, "other.example.com")
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(key))
    assert "the certificate is for other.example.com" in problem(loaded)


def test_one_that_has_ended(loads: Loads, tmp_path: Path) -> None:
    key = bought(tmp_path, "shop.example.com", days=-2)
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", as_pem(key))
    assert "the certificate expired on" in doubt(loaded)


def test_a_file_that_is_no_certificate(loads: Loads, tmp_path: Path) -> None:
    bought(tmp_path, "shop.example.com")
    (tmp_path / "chain.pem").write_text("to be bought")
    loaded = loads(SPEC.replace("NAME", "shop.example.com"))
    set_secret(loaded, "SHOP_KEY", "secret")
    assert "the file has no certificate in PEM form" in problem(loaded)


def test_a_file_that_is_not_there(loads: Loads) -> None:
    with pytest.raises(UserError, match=r'cannot read "(ca|chain)\.pem": No such file'):
        loads(SPEC.replace("NAME", "shop.example.com"))
