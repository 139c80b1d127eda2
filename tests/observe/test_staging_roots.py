"""A site with certificates of Let's Encrypt's staging CA is checked against that CA's roots."""

import asyncio
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from threading import Thread

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.observe import staging_roots
from colonnade.observe.visitor_cas import visitor_cas
from tests.observe import test_external_check as outside
from tests.sites import LETSENCRYPT, VAULT, with_options

STAGING = with_options(outside.SITE, CertificateOptions.model_validate({"from": "letsencrypt-staging"}))
ROOT = outside.certificate(STAGING.domain, 30)


@pytest.fixture
def published(tmp_path, monkeypatch):
    """The file of the first root, on a web server in this process."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as web:
        monkeypatch.setattr(staging_roots, "SOURCE", f"http://127.0.0.1:{web.server_port}")
        Thread(target=web.serve_forever, args=(0.01,), daemon=True).start()
        yield tmp_path / staging_roots.ROOTS[0]
        web.shutdown()
    staging_roots.staging_roots.cache_clear()


def test_the_roots_are_fetched_once_and_count_only_for_staging(published):
    published.write_text(ROOT)
    assert ROOT in visitor_cas(STAGING, VAULT)
    published.unlink()
    staging_roots.staging_roots.cache_clear()
    assert ROOT in visitor_cas(STAGING, VAULT)
    assert ROOT not in visitor_cas(with_options(outside.SITE, LETSENCRYPT), VAULT)


def test_without_the_roots_status_names_that_cause(published, tmp_path, monkeypatch):
    published.write_text("<html>Log in to this network first</html>")
    monkeypatch.setattr(outside, "SITE", STAGING)
    file = tmp_path / "server.pem"
    file.write_bytes(ROOT.encode() + outside.KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    (reading,) = asyncio.run(outside.checked(file, monkeypatch, visitor_cas(STAGING, VAULT)))
    assert "this computer cannot fetch the roots" in reading.text
    assert not (tmp_path / "cache").exists()
