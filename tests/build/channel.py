"""A folder in place of conda-forge, with small packages of the real layout."""

from __future__ import annotations

import hashlib
import json
import sys
import tarfile
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO
from pathlib import Path
from threading import Thread

PLACEHOLDER = "/build/placehold_placehold_placehold"
# It stands for the interpreter, and compiles modules as the interpreter would.
PROGRAM = f'#!/bin/sh\nexec {sys.executable} "$@"\n'


class Uncached(SimpleHTTPRequestHandler):
    def send_header(self, keyword, value):
        # Its seconds are too coarse for a test that publishes twice.
        super().send_header(*(("Cache-Control", "no-store") if keyword == "Last-Modified" else (keyword, value)))

    def log_message(self, *words):
        pass


@contextmanager
def served(channel: Path):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Uncached, directory=channel)) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def publish_python(channel: Path, version: str, platform: str = "linux-64", openssl: str = "3.6.0") -> None:
    series = version.rpartition(".")[0]
    files = {
        f"bin/python{series}": f"{PROGRAM}# {version} {platform}\n",
        "bin/pydoc3": "",
        "include/Python.h": "",
        f"lib/libpython{series}.so.1.0": "",
        f"lib/python{series}/os.py": "name = 'posix'\n",
        f"lib/python{series}/test/test_os.py": "",
        f"lib/python{series}/_sysconfigdata.py": f"TZPATH = '{PLACEHOLDER}/share/zoneinfo'\n",
    }
    publish(channel, platform, "python", version, files, depends=["openssl", "tzdata"])
    files = {"lib/libcrypto.so.3.0": f"{openssl}\0{PLACEHOLDER}/ssl/cert.pem\0end", "lib/libcrypto.a": ""}
    publish(channel, platform, "openssl", openssl, files, links={"lib/libcrypto.so.3": "libcrypto.so.3.0"})
    publish(channel, "noarch", "tzdata", "2026", {"share/zoneinfo/UTC": ""})


def publish(channel, platform, name, version, files, links=None, depends=()):
    index = {"name": name, "version": version, "build": "0", "build_number": 0, "depends": [*depends]}
    paths = [{"_path": path, **_relocation(files.get(path, ""))} for path in (*files, *(links or ()))]
    archive = channel / "conda-forge" / platform / f"{name}-{version}-0.tar.bz2"
    archive.parent.mkdir(parents=True, exist_ok=True)
    with tarfile.open(archive, "w:bz2") as tar:
        for path, text in {**files, "info/paths.json": json.dumps({"paths": paths})}.items():
            member = tarfile.TarInfo(path)
            member.size = len(text.encode())
            tar.addfile(member, BytesIO(text.encode()))
        for path, target in (links or {}).items():
            member = tarfile.TarInfo(path)
            member.type, member.linkname = tarfile.SYMTYPE, target
            tar.addfile(member)
    listing = archive.with_name("repodata.json")
    packages = json.loads(listing.read_text())["packages"] if listing.exists() else {}
    packages[archive.name] = {**index, "subdir": platform, "sha256": hashlib.sha256(archive.read_bytes()).hexdigest()}
    listing.write_text(json.dumps({"info": {"subdir": platform}, "packages": packages}))


def _relocation(text):
    mode = "binary" if "\0" in text else "text"
    return {"prefix_placeholder": PLACEHOLDER, "file_mode": mode} if PLACEHOLDER in text else {}
