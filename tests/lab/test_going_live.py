"""A site of three servers goes through the list before going live, with two operators."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from pyrage import x25519

from tests.lab.backups.storage import storage
from tests.lab.backups.test_total_loss import SETTINGS
from tests.lab.receivers import ALERTS, HTTP, SMTP, receiving
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1500)]


def to_do(site: LabSite) -> set[str]:
    """Without what depends on the computer that runs the lab."""
    done = site.run("check", "--live", "-e", "lab", "-o", "json", check=False)
    assert done.returncode == 1 and done.stdout, done.stderr
    print(done.stdout)
    return {item["name"] for item in json.loads(done.stdout)["live"] if not item["ok"]} - {"dns", "doctor"}


def test_the_list_gets_shorter_with_each_step(trio: LabSite) -> None:
    assert to_do(trio) == {"certificate", "bucket", "restore", "alerts", "sheet", "key"}
    host = trio.network.gateway
    with storage(trio.spec.parent, host, "backups") as bucket:
        spec = trio.spec.read_text() + ALERTS.format(host=host) + SETTINGS.format(endpoint=bucket.endpoint)
        trio.spec.write_text(spec)
        for name in ("S3_ID", "S3_KEY"):
            trio.run("secrets", "set", name, "-e", "lab", stdin="test")
        assert "colonnade apply" in trio.run("alerts", "test", "-e", "lab", check=False).stderr
        assert "no backups" not in trio.run("apply", "-e", "lab", "--yes").stderr

        unheard = trio.run("alerts", "test", "-e", "lab", check=False)
        assert (unheard.returncode, unheard.stdout.count("connection refused")) == (1, 2), unheard
        with receiving(host, SMTP, HTTP) as received:
            assert trio.run("alerts", "test", "-e", "lab").stdout.count(": accepted") == 2
            assert f"[{trio.name}] test alert" in received.subjects()
            trio.run("backup", "verify", "-e", "lab")
            trio.run("backup", "sheet", "--kept", "-e", "lab")
            trio.run("secrets", "share", str(x25519.Identity.generate().to_public()), "-e", "lab")
            assert to_do(trio) == {"certificate"}

        trio.spec.write_text(spec.replace('bucket = "backups"', 'bucket = "bakcups"'))
        refused = trio.run("apply", "-e", "lab", "--yes", check=False)
        trio.spec.write_text(spec)
        assert refused.returncode == 1 and f"bakcups at {bucket.endpoint}: 403: AccessDenied" in refused.stderr, refused


def test_a_spec_that_is_behind_is_stopped(trio: LabSite) -> None:
    folder = trio.spec.parent.with_name("colleague")
    folder.mkdir()
    for path in trio.spec.parent.iterdir():
        if path != trio.spec:
            (folder / path.name).symlink_to(path)
    colleague = replace(trio, spec=folder / trio.spec.name)
    colleague.spec.write_text(trio.spec.read_text() + '\n[web]\nmax_body = "7m"\n')
    colleague.run("apply", "-e", "lab", "--yes")

    stopped = trio.run("apply", "-e", "lab", "--yes", check=False)
    assert stopped.returncode == 1 and 'web.max_body: "7m" → not set' in stopped.stderr, stopped
    assert "lacks changes" in trio.run("plan", "-e", "lab").stderr
    assert "lacks changes" in trio.run("maintenance", "off", "-e", "lab").stderr
    assert ": applied " in trio.run("apply", "-e", "lab", "--yes", "--overwrite").stdout
    assert "lacks changes" in colleague.run("plan", "-e", "lab").stderr
