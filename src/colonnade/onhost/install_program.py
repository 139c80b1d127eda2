"""Installs one executable, gzip on standard input, once its hash is the expected one."""

from __future__ import annotations

import gzip
import os
import sys

from colonnade.onhost.manifest import load_manifest, save_manifest
from colonnade.onhost.shared import LOCK, copy_hashed, exclusive, rename, reply


def main(request: dict) -> None:
    path = request["path"]
    beside = path + ".colonnade-new"
    with exclusive(LOCK, 30):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with gzip.open(sys.stdin.buffer) as source, open(beside, "wb") as target:
            content = copy_hashed(source, target)
            os.fchmod(target.fileno(), 0o755)
            os.fsync(target.fileno())
        if content != request["sha256"]:
            os.unlink(beside)
            reply({"ok": False})
            return
        rename(beside, path)
        manifest = load_manifest()
        manifest["programs"][path] = {"component": request["component"], "sha256": request["sha256"]}
        save_manifest(manifest)
    reply({"ok": True})
