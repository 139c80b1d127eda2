"""Secrets and people's data stay out of a release; what merely resembles them travels."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from colonnade.build.source_tree import Source, read_source
from tests.build.conftest import Build, Write
from tests.sites import VAULT

KEY = ec.generate_private_key(ec.SECP256R1())
PEM = KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
SSH = KEY.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
PUBLIC = KEY.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
CERTIFICATE = VAULT.ca_cert
SCHEMA = "--\n-- PostgreSQL database dump\n--\n\nCREATE TABLE public.cities (id bigint);\n"
DATA = SCHEMA + "--\n-- Data for Name: cities; Type: TABLE DATA; Schema: public; Owner: web\n--\n"

PRIVATE = {
    ".env": "",
    "shop/.env.production": "KEY=1",
    "web.env": "KEY=1",
    "id_ed25519": "",
    "deploy": SSH,
    "tls/server.key": PEM,
    "tls/server.pem": CERTIFICATE + PEM,
    "backup-key.txt": "# created: 2026-01-15\n# public key: age1\nAGE-SECRET-KEY-1QQQ\n",
    "fernet.key": "jzJ9Fi5dH0b5yqLz0q0x8rYQ8wS1gG5oE7v2kq3Yx1M=\n",
    "google.json": '{"type": "service_account", "private_key": "-----BEGIN PRIVATE KEY-----\\n"}',
    ".aws/credentials": "",
    ".envs/.production/.django": "DJANGO_SECRET_KEY=1",
    ".streamlit/secrets.toml": "",
    ".netrc": "",
    ".npmrc": "//registry.example.com/:_authToken=abc",
    "backup.sql": DATA,
    "mysql.sql": "-- MySQL dump 10.13\n-- Dumping data for table `users`\n",
    "backup.sql.gz": "",
    "nightly": "PGDMP\x01",
    "db.sqlite3-wal": "",
    "pgdata/PG_VERSION": "17",
}
PUBLISHED = {
    ".env.example": "KEY=",
    ".env.local.sample": "KEY=",
    ".gitignore": "",
    ".npmrc": "//registry.example.com/:_authToken=${NPM_TOKEN}",
    "id_ed25519.pub": "ssh-ed25519 AAAA",
    "ca-bundle.pem": "# Some Root CA\n" + CERTIFICATE * 3,
    "token.pub.pem": PUBLIC,
    "locale/de/LC_MESSAGES/django.mo": "\xde\x12",
    "dist/app.js": "x",
    "shop/keys.py": f'TEST_KEY = """\n{PEM}"""\n',
    "shop/environment.py": "",
    "schema.sql": f"{SCHEMA}COMMENT ON TABLE cities IS 'of the world';\n",
    "migrations/0001.sql": DATA,
    "fixtures/cities.json": '[{"model": "shop.city"}]',
}


def write_all(folder: Path, files: dict[str, str]) -> Source:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return read_source(folder)


def test_private_files_stay(tmp_path: Path) -> None:
    source = write_all(tmp_path, PRIVATE)
    assert [member.name for member in source.members] == []
    folders = {".aws/credentials": ".aws/", ".envs/.production/.django": ".envs/", "pgdata/PG_VERSION": "pgdata/"}
    assert set(source.private) == {folders.get(name, name) for name in PRIVATE}


def test_everything_else_travels(tmp_path: Path) -> None:
    source = write_all(tmp_path, PUBLISHED)
    assert {member.name for member in source.members} == set(PUBLISHED)
    assert source.private == ()


def test_a_database_is_known_by_its_content(tmp_path: Path) -> None:
    with sqlite3.connect(tmp_path / "data") as database:
        database.execute("CREATE TABLE visitors (name text)")
    (tmp_path / "map.mbtiles").write_bytes((tmp_path / "data").read_bytes())
    (tmp_path / "link.db").symlink_to("data")
    source = read_source(tmp_path)
    assert source.private == ("data", "link.db")
    assert [member.name for member in source.members] == ["map.mbtiles"]


@pytest.mark.parametrize("form", [PrivateFormat.PKCS8, PrivateFormat.TraditionalOpenSSL])
def test_a_binary_key_is_told_from_a_binary_certificate(tmp_path: Path, form: PrivateFormat) -> None:
    key = rsa.generate_private_key(65537, 2048)
    (tmp_path / "private.der").write_bytes(key.private_bytes(Encoding.DER, form, NoEncryption()))
    public = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    (tmp_path / "public.der").write_bytes(public)
    assert read_source(tmp_path).private == ("private.der",)


def test_colonnadeignore_decides_before(bundle: Build, write: Write) -> None:
    lines = list[str]()
    for name in (".env", "cities.sqlite3", "db.sqlite3"):
        write(name, "SQLite format 3\0")
    write(".colonnadeignore", "!cities.sqlite3\n.env\n")
    built = bundle(lines.append)
    assert built.private == ("db.sqlite3",)
    assert "cities.sqlite3" in [member.name for member in built.of("app")[0].members]
    assert lines == [
        "web: not shipped, since they look private: db.sqlite3 (to ship one, add !NAME to .colonnadeignore)"
    ]


def test_a_folder_that_is_kept_keeps_no_secrets(tmp_path: Path) -> None:
    write_all(tmp_path, {"src/app.py": "", "src/.env": "KEY=1", "notes.md": "", ".colonnadeignore": "/*\n!/src/\n"})
    source = read_source(tmp_path)
    assert ([member.name for member in source.members], source.private) == (["src/app.py"], ("src/.env",))


def test_a_private_file_is_not_served_either(bundle: Build, write: Write) -> None:
    write("static/site.css", "a {}")
    write("static/.env", "KEY=1")
    built = bundle(static="static")
    assert [member.name for member in built.of("static")[0].members] == ["site.css"]


def test_a_private_file_changes_no_release(bundle: Build, write: Write) -> None:
    first = bundle().release
    write(".env", "KEY=1")
    assert bundle().release == first


def test_many_private_files_are_one_line(bundle: Build, write: Write) -> None:
    lines = list[str]()
    for number in range(9):
        write(f"{number}.env")
    assert len(bundle(lines.append).private) == 9
    assert "0.env, 1.env, 2.env, 3.env, 4.env and 4 more" in lines[0]
