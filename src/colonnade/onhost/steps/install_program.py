"""Installs one executable, gzip on standard input, once its hash is the expected one."""

from __future__ import annotations

import gzip
import os
import sys

from colonnade.onhost.lib.files import LOCK, NEW, exclusive, rename
from colonnade.onhost.lib.hashes import copy_hashed
from colonnade.onhost.lib.manifest import load_manifest, save_manifest


def install_program(path: str, sha256: str, component: str) -> bool:
    """Returns False, and installs nothing, if the program arrived damaged."""
    beside = path + NEW
    with exclusive(LOCK, 30):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with gzip.open(sys.stdin.buffer) as source, open(beside, "wb") as target:
            content = copy_hashed(source, target)
            os.fchmod(target.fileno(), 0o755)
            os.fsync(target.fileno())
        if content != sha256:
            os.unlink(beside)
            return False
        rename(beside, path)
        manifest = load_manifest()
        manifest["programs"][path] = {"component": component, "sha256": sha256}
        save_manifest(manifest)
    return True
