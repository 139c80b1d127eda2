"""Opens and writes a secrets file: JSON, encrypted with age for every operator's key."""

from __future__ import annotations

from pathlib import Path

import pyrage
from pydantic import BaseModel, ValidationError

from colonnade.errors import UserError
from colonnade.model.document_versions import newer_error
from colonnade.spec.secrets.contents import NEWEST, Contents
from colonnade.spec.secrets.operator_key import identity, key_path, own_name
from colonnade.upgrade.documents import FormOne
from colonnade.version import VERSION


class NotForThisKey(UserError):
    """This computer has no key that opens the file."""


class Form(BaseModel):
    """What every form of the file says of itself."""

    version: int = 1
    written_by: str | None = None


def seal(contents: Contents) -> bytes:
    """Encrypts the contents, so that every operator in them can open the file."""
    recipients = [pyrage.x25519.Recipient.from_str(key) for key in contents.operators]
    stamped = contents.model_copy(update={"version": NEWEST, "written_by": VERSION})
    content: bytes = pyrage.encrypt(stamped.model_dump_json(indent=1).encode(), recipients)
    return content


def unseal(path: Path) -> Contents:
    """Decrypts a secrets file. Raises UserError if the key is missing or wrong, or the file is damaged."""
    return unseal_content(_sealed(path), path)


def can_open(path: Path) -> bool:
    """Returns whether this computer has a key of the file. Raises UserError if the key or the file is damaged."""
    try:
        unseal(path)
    except NotForThisKey:
        return False
    return True


def unseal_content(sealed: bytes, path: Path) -> Contents:
    """Open a version of a file, as `unseal` does. Errors name `path`."""
    key = _key_for(path)
    try:
        plain = pyrage.decrypt(sealed, [key])
        form = Form.model_validate_json(plain)
        if form.version == 1:
            return FormOne.model_validate_json(plain).migrated({str(key.to_public()): own_name()})
        if form.version > NEWEST:
            raise newer_error("", path.name, form.written_by)
        return Contents.model_validate_json(plain)
    except pyrage.DecryptError as error:
        raise _refused(path, str(error), str(key.to_public())) from None
    except ValidationError:
        raise _damaged(path) from None


def _sealed(path: Path) -> bytes:
    """Reads the encrypted file. Raises UserError if that fails."""
    try:
        return path.read_bytes()
    except OSError as error:
        raise UserError(
            path.name, f"cannot be read: {error.strerror}", "check the path, and make the file readable to you"
        ) from None


def _key_for(path: Path) -> pyrage.x25519.Identity:
    """Returns the operator's key. Raises UserError if there is none."""
    if key_path().exists():
        return identity()
    hint = "restore the key; or `colonnade secrets key` makes one, and another operator shares the file with you"
    raise NotForThisKey(path.name, f"your key is missing: there is no {key_path()}", hint)


def _refused(path: Path, reason: str, public: str) -> UserError:
    """Returns the error for a file that could not be decrypted: another key, or damage."""
    if "No matching keys" in reason:
        hint = f"ask an operator who can open it to run: colonnade secrets share {public}"
        return NotForThisKey(path.name, f"not encrypted for your key, {key_path()}", hint)
    return _damaged(path)


def _damaged(path: Path) -> UserError:
    """Returns the error for a damaged secrets file."""
    return UserError(path.name, "the file is damaged", "restore it from version control or a backup")
