"""Hung workers are replaced whatever runs in them, without any key of the spec."""

import shutil

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.machines import on
from tests.lab.podman import podman
from tests.lab.sites import PATIENCE, LabSite, renamed
from tests.lab.test_images import ASGI, DOCKERFILE, write
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
APPS = {
    "asgi": 'asgi = "main:app"',
    "command": 'command = "python3 -m http.server $PORT"',
    "image": 'dockerfile = "Dockerfile", port = 3000',
}
SHARED_KEYS = 'path = "app", health = "/index.html", workers = 1, timeout = 15, start = 30'
SPEC = 'name = "runtimes"\ndomain = "asgi.example.com"\nservers.all.a = "203.0.113.11"\n' + "".join(
    f'apps.{name} = {{ host = "{name}.example.com", {SHARED_KEYS}, {keys} }}\n' for name, keys in APPS.items()
)


@pytest.fixture
def runtimes(tmp_path):
    write(tmp_path / "app", Dockerfile=DOCKERFILE, index_html="a page\n", main_py=ASGI)
    shutil.copy(shutil.which("busybox"), tmp_path / "app")
    write(tmp_path, colonnade_toml=SPEC)
    site = LabSite(tmp_path / "colonnade.toml")
    renamed(site.spec)
    with podman(tmp_path), standing(site):
        yield site


def test_a_frozen_worker_of_each_runtime_is_replaced(runtimes):
    def statuses():
        return {asked(runtimes, f"{name}.example.com", "/index.html")[0] for name in APPS}

    assert statuses() == {200}
    for name in APPS:
        on(runtimes, "a", f"systemctl kill -s STOP 'colonnade-{name}@*'")
    runtimes.await_verdict("down")
    runtimes.await_verdict("serving")
    until(lambda: statuses() == {200}, "a new worker gets no visitors", PATIENCE)
    for name in APPS:
        assert "and is restarted" in runtimes.run("logs", "-e", "lab", "--app", name, "--level", "error").stdout
