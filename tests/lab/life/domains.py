"""The apps' custom domains. Each release lists a name of its own, so each deploy and rollback brings a new name."""

from __future__ import annotations

from collections.abc import Iterator

from tests.lab.life.load import request
from tests.lab.life.model import Site
from tests.lab.life.project import host
from tests.lab.life.shell import Shell


def wrong_answers(shell: Shell, site: Site) -> Iterator[str]:
    """Yield what each load balancer gets wrong about listed names, other names, and the page with the list."""
    for server in site.up if "custom_domains" not in site.without else ():
        for app in site.apps.values():
            lasting, newest, unknown = (f"{label}.{host(app.name)}" for label in ("ada", f"v{app.live}", "unknown"))
            served = (200, f"{app.name} {app.live}")
            expected = {(lasting, "page"): served, (newest, "page"): served, (lasting, "domains"): (403, "")}
            expected = {(unknown, "page"): (421, ""), **(expected if app.in_spec else {(lasting, "page"): (421, "")})}
            for (name, page), (status, body) in expected.items():
                verify = site.has_public_ca and status != 421
                answer = request(shell, app.name, "GET", page, name=name, server=server, verify=verify)
                if answer[0] != status or (body and answer[1] != body):
                    yield f"{name}/ledger/{page} at {server} answers {answer} instead of {status} {body!r}"
