"""A spec that needs another package gets it on top of the lab's image."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from colonnade.lab import image

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_a_missing_package_is_added_to_a_copy_of_the_image(monkeypatch):
    base = image.ensure(["haproxy"], print)
    # Beside the cache, and not in it: other labs must not get this package.
    cache = Path(tempfile.mkdtemp(dir=image.CACHE.parent))
    try:
        (cache / base.name).symlink_to(base)
        monkeypatch.setattr(image, "CACHE", cache)
        lines = []
        grown = image.ensure(["haproxy", "lighttpd"], lines.append)
        assert lines[0] == "image: adding lighttpd"
        for program in ("haproxy", "lighttpd"):
            subprocess.run(["chroot", grown, program, "-v"], check=True)
        assert not list(grown.glob("etc/systemd/system/*.wants/lighttpd.service"))
        assert not (base / "usr/sbin/lighttpd").exists()
        assert image.ensure(["lighttpd"], print) == grown
    finally:
        shutil.rmtree(cache)
