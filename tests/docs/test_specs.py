"""Every spec in a page is valid. A part of a spec is checked as an overlay of the smallest one that it fits."""

import re
import textwrap
import tomllib

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from colonnade.errors import UserError
from colonnade.spec import load
from tests.docs.pages import BLOCK, PAGES, name
from tests.generated.values import SECRETS_KEY
from tests.sites import VAULT

SITE = """
name = "shop"
domain = "shop.example.com"
servers.web = { web1 = "10.0.0.21", web2 = "10.0.0.22" }
servers.app = { app1 = "10.0.0.31", app2 = "10.0.0.32" }
servers.db = { db1 = "10.0.0.41", db2 = "10.0.0.42", db3 = "10.0.0.43" }
servers.lb.lb1 = { address = "10.0.0.11", public = "203.0.113.2" }
servers.lb.lb2 = { address = "10.0.0.12", public = "203.0.113.3" }
"""
APP = 'apps.web = { path = ".", asgi = "shop.main:app" }\n'
BUCKET = """
[backups]
bucket = "backups"
endpoint = "s3.example.com"
access_key = "S3_ID"
secret_key = "S3_KEY"
"""
KEY = Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
SPECS = [
    pytest.param(
        textwrap.dedent(block).replace("ssh-ed25519 AAAAC3Nza…", KEY).replace("age1…", SECRETS_KEY), id=name(page)
    )
    for page in PAGES
    for language, block in BLOCK.findall(page.read_text())
    if language == "toml"
]


def load_text(text, folder):
    path, table = folder / "colonnade.toml", tomllib.loads(text)
    for app in table.get("apps", {}).values():
        (folder / app.get("path", ".")).mkdir(exist_ok=True)
    (folder / "Dockerfile").write_text("FROM scratch\n")
    (folder / "maintenance.html").write_text("<p>Back soon.</p>\n")
    for certificate in re.findall(r'"(.+\.pem)"', text):
        (folder / certificate).write_text(VAULT.ca_certs)
    if "name" in table and "apps" in table:
        return load(path, drafts={path.name: text})
    has_app = any("path" in app for app in table.get("apps", {}).values())
    (folder / "colonnade.part.toml").write_text(text)
    base = SITE + ("" if has_app else APP) + (BUCKET if "partner" in table else "")
    return load(path, "part", drafts={path.name: base})


@pytest.mark.parametrize("text", SPECS)
def test_spec_is_valid(text, tmp_path):
    loaded = load_text(text, tmp_path)
    assert [note.text for note in loaded.notes if "new name" in note.text] == []


def test_no_spec_escapes_in_a_block_of_another_language():
    table = re.compile(r"^ *\[[a-z.]+\]$", re.MULTILINE)
    blocks = [(page, *block) for page in PAGES for block in BLOCK.findall(page.read_text())]
    assert [name(page) for page, language, text in blocks if language != "toml" and table.search(text)] == []


def test_a_wrong_part_is_found(tmp_path):
    with pytest.raises(UserError, match="unknown key"):
        load_text("[apps.web]\nworker = 2\n", tmp_path)
