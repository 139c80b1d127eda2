"""A visit in Chromium, with a cache that outlasts the visit."""

import base64
import hashlib
import ssl

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from tests.lab.browsers.tabs import chromium_on
from tests.lab.defaults.visitors import HOST
from tests.lab.stranger import stranger
from tests.observe.dashboard.pages import ARGUMENTS


def releases_in_chromium(site, folder):
    """Returns the release that the front page names, and the release that its script names."""
    from playwright.sync_api import sync_playwright

    address = site.address_of("a")
    # Chromium caches nothing from a site whose certificate it does not trust.
    key = x509.load_pem_x509_certificate(ssl.get_server_certificate((address, 443)).encode()).public_key()
    pin = base64.b64encode(hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).digest())
    trust = f"--ignore-certificate-errors-spki-list={pin.decode()}"
    rules = f"--host-resolver-rules=MAP {HOST} {address}, MAP * ~NOTFOUND"
    with stranger(site) as computer, sync_playwright() as playwright:
        options = {"executable_path": chromium_on(computer, folder), "args": [*ARGUMENTS, trust, rules]}
        with playwright.chromium.launch_persistent_context(folder / "profile", **options) as browser:
            page = browser.new_page()
            page.goto(f"https://{HOST}/", timeout=120_000)
            return page.inner_text("p"), page.evaluate("window.release")
