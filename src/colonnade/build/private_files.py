"""Secrets and people's data in an app's folder: they stay out of a release unless `.colonnadeignore` keeps them.

The name decides where it is sure. Otherwise the content decides: a certificate travels, the key beside it does not.
"""

from __future__ import annotations

import re
from fnmatch import translate
from io import FileIO
from mmap import ACCESS_READ, mmap
from pathlib import Path
from posixpath import basename

from colonnade.errors import UserError


def _names(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(translate(pattern) for pattern in patterns), re.IGNORECASE)


VARIABLES = _names(".env", ".env[._~-]*", "*.env", ".envrc")
EXAMPLES = _names("*example*", "*sample*", "*template*", "*tmpl*", "*.dist", "*defaults*")
FILES = _names(
    *("id_rsa", "id_dsa", "id_ecdsa", "id_ed25519", "*.ppk", "*.p12", "*.pfx", "*.jks", "*.keystore", "*.kdbx"),
    *(".netrc", "_netrc", ".pgpass", ".my.cnf", ".pypirc", ".git-credentials", "*.tfstate", "*.tfstate.*"),
    *("secrets.toml", ".secrets.*"),
    *("*.sqlite", "*.sqlite3", "*.sqlite-*", "*.sqlite3-*", "*.db-wal", "*.db-shm", "*.db-journal"),
    *("*.dump", "*.dump.*", "*.sql.gz", "*.sql.bz2", "*.sql.xz", "*.sql.zst", "*.sql.zip"),
)
FOLDERS = _names(".aws", ".azure", ".gcloud", ".kube", ".ssh", ".gnupg", ".env", ".envs")
# Maps are published as SQLite files.
MAPS = _names("*.mbtiles", "*.gpkg")
# What only the data folder of PostgreSQL, of MySQL and a dump by pg_dump in the directory format have.
DATABASE_FOLDERS = ("PG_VERSION", "ibdata1", "toc.dat")

KEY = rb"-----BEGIN [A-Z0-9 ]*PRIVATE KEY"
BEGINNING = re.compile(
    rb"SQLite format 3\0|\x37\x7f\x06[\x82\x83]"  # A database and its write-ahead log.
    rb"|PGDMP|toc\.dat\0"  # pg_dump in the custom and the tar format.
    rb"|REDIS\d{4}|VALKEY\d{3}|.{8}DUCK"
    rb"|(?>[ \t\r]*+(?:#[^\n]*+)?\n)*+[ \t]*+(?:" + KEY + rb"|AGE-SECRET-KEY-1)",  # After comments.
    re.DOTALL,
)
# PEM files may begin with a certificate; a binary key is a sequence that begins with a version; Fernet's is one word.
IN_KEY_FILES = rb"^" + KEY + rb"|\A\x30(?:[^\x80-\xff]|\x81.|\x82..)\x02\x01[\0\1]|\A\s*[\w+/=-]{32,}\s*\Z"
# A dump of the schema alone has none of these lines.
IN_SQL = (
    rb"^-- (?:Data for Name: |Dumping data for table |PostgreSQL database cluster dump)"
    rb"|\APRAGMA foreign_keys=OFF;\r?\nBEGIN TRANSACTION;\r?\n.*?^INSERT INTO \S+ VALUES"
)
CONTENT = tuple(
    (_names(*names), re.compile(pattern, re.MULTILINE | re.DOTALL))
    for names, pattern in (
        (("*.pem", "*.key", "*.crt", "*.cer", "*.der", "*.p8", "*.ovpn"), IN_KEY_FILES),
        (("*.json",), rb'"private_key"\s*:\s*"-----BEGIN'),
        (("*.sql",), IN_SQL),
        # ${NPM_TOKEN} is a reference.
        ((".npmrc", ".yarnrc*"), rb"(?:_auth|_authToken|_password|npmAuthToken)\"?\s*[=:]\s*\"?[^\s\"$]"),
    )
)


def is_private_on_disk(folder: Path) -> bool:
    """Returns whether a folder looks private, by its name or by the files in it."""
    try:
        return is_private_folder(folder.name) or any((folder / marker).exists() for marker in DATABASE_FOLDERS)
    except PermissionError:
        # Owned by another user, such as the data of a database in a container.
        return True


def is_private_folder(name: str) -> bool:
    return bool(FOLDERS.match(name))


def has_private_name(name: str) -> bool:
    return not EXAMPLES.match(name) if VARIABLES.match(name) else bool(FILES.match(name))


def is_private_file(path: str, content: Path | bytes) -> bool:
    """Returns whether a file looks private, by its name or by its content. Raises if the file cannot be read."""
    folder, _, name = path.rpartition("/")
    if VARIABLES.match(name) or FILES.match(name):
        return has_private_name(name)
    if MAPS.match(name):
        return False
    # Lookup tables in a migration may come from a dump.
    searched = [] if basename(folder).startswith("migration") else _searched(name)
    if isinstance(content, bytes):
        return _has_secret(content, searched)
    if not (content.is_file() and content.stat().st_size):
        return False
    with opened(str(content)) as file, mmap(file.fileno(), 0, access=ACCESS_READ) as data:
        return _has_secret(data, searched)


def opened(path: str) -> FileIO:
    """Opens a file of the app. Raises UserError if that is not allowed."""
    try:
        return FileIO(path)
    except PermissionError as error:
        hint = "give yourself permission, or name it in .colonnadeignore"
        raise UserError(path, "cannot be read", hint) from error


def _has_secret(data: bytes | mmap, searched: list[re.Pattern[bytes]]) -> bool:
    return bool(BEGINNING.match(data)) or any(pattern.search(data) for pattern in searched)


def _searched(name: str) -> list[re.Pattern[bytes]]:
    return [pattern for names, pattern in CONTENT if names.match(name)]
