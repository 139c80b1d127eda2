"""Secrets and people's data in an app's folder: they stay out of a release unless `.colonnadeignore` keeps them.

The name decides where it is sure. Otherwise the content decides: a certificate travels, the key beside it does not.
"""

from __future__ import annotations

import re
from contextlib import nullcontext
from fnmatch import translate
from mmap import ACCESS_READ, mmap
from pathlib import Path, PurePath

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
# Bytes from which to map a file is faster than to read it.
MAPPED = 1 << 16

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


def is_private(path: Path, is_folder: bool) -> bool:
    if not is_folder:
        return is_private_file(path, path)
    try:
        return is_private_folder(path.name) or any((path / marker).exists() for marker in DATABASE_FOLDERS)
    except PermissionError:
        # Owned by another user, such as the data of a database in a container.
        return True


def is_private_folder(name: str) -> bool:
    return bool(FOLDERS.match(name))


def is_private_file(path: PurePath, content: Path) -> bool:
    """Returns whether a file looks private, by its name or by its content."""
    if VARIABLES.match(path.name):
        return not EXAMPLES.match(path.name)
    return bool(FILES.match(path.name)) or (
        content.is_file() and not MAPS.match(path.name) and _has_secret(path, content)
    )


def _has_secret(path: PurePath, content: Path) -> bool:
    """Returns whether the file's content matches a pattern of private data. Raises if the file cannot be read."""
    # Lookup tables in a migration may come from a dump.
    searched = _searched(path.name)
    if searched and path.parent.name.startswith("migration"):
        searched = []
    if (size := content.stat().st_size) == 0:
        return False
    try:
        with (
            content.open("rb", buffering=0) as file,
            nullcontext(file.read(size)) if size < MAPPED else mmap(file.fileno(), 0, access=ACCESS_READ) as data,
        ):
            return bool(BEGINNING.match(data)) or any(pattern.search(data) for pattern in searched)
    except PermissionError as error:
        hint = "give yourself permission, or name it in .colonnadeignore"
        raise UserError(str(content), "cannot be read", hint) from error


def _searched(name: str) -> list[re.Pattern[bytes]]:
    return [pattern for names, pattern in CONTENT if names.match(name)]
