"""One site of one server for all tests of this folder, with apps' metrics, a dashboard and receivers."""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest

from tests.lab.conftest import standing
from tests.lab.observing import counting
from tests.lab.observing.receivers import LOGS_PORT, METRICS_PORT, Receivers, context_of, new_ca
from tests.lab.sites import LabSite, copied

SECRETS = {"ADA": "a good one", "METRICS_PASSWORD": "pass: word", "LOGS_TOKEN": '[token@32473 key="a\\]b"]'}
SPEC = """
domain = "trio.example.com"
servers.all = {{ a = "10.0.0.11" }}
dashboard = {{ host = "status.example.com", users.ada = "ADA" }}

[apps.web]
path = "../guestbook"
asgi = "guestbook.main:app"
health = "/healthz"
metrics = "/metrics"
migrate = "python -m guestbook.migrate"
canary = 0
watch = 0
database.pool = "transaction"

[apps.plain]
path = "plain"
command = "python3 counting.py"
port = {port}
host = "plain.example.com"
metrics = "/internal/stats"
canary = 0
watch = 0
database.pool = "transaction"
drain = 2
"""
FORWARD = """
[forward.metrics]
url = "https://{address}:{metrics}/write"
user = "shop"
password = "METRICS_PASSWORD"
ca = "receivers.pem"

[forward.logs]
host = "{address}:{logs}"
structured_data = "LOGS_TOKEN"
ca = "receivers.pem"
"""
ROUTE = """
import os
from starlette.responses import PlainTextResponse
app.router.routes.append(Route("/metrics", lambda request: PlainTextResponse(f"guestbook_pid {os.getpid()}\\n")))
"""


@pytest.fixture(scope="package")
def prepared(tmp_path_factory: pytest.TempPathFactory) -> tuple[LabSite, Receivers]:
    site = copied("trio", tmp_path_factory.mktemp("observing"))
    folder, ca = site.spec.parent, new_ca()
    (folder / "plain").mkdir()
    shutil.copy(counting.__file__, folder / "plain")
    with (folder.parent / "guestbook/guestbook/main.py").open("a") as main:
        main.write(ROUTE)
    (folder / "receivers.pem").write_text(ca.ca_certs)
    name, address = site.name, site.network.gateway
    for secret, value in SECRETS.items():
        site.run("secrets", "set", secret, "-e", "lab", stdin=value)
    forward = FORWARD.format(address=address, metrics=METRICS_PORT, logs=LOGS_PORT)
    site.spec.write_text(f'name = "{name}"' + SPEC.format(port=counting.PORT) + forward)
    return site, Receivers(address, ca, context_of(ca, address, folder))


@pytest.fixture(scope="package")
def site(prepared: tuple[LabSite, Receivers]) -> Iterator[LabSite]:
    with standing(prepared[0]) as site:
        yield site


@pytest.fixture
def receivers(prepared: tuple[LabSite, Receivers], site: LabSite) -> Iterator[Receivers]:
    """All other tests run while they are dead."""
    prepared[1].start()
    try:
        yield prepared[1]
    finally:
        prepared[1].stop()
