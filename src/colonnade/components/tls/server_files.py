"""The certificates on a server: of its daemons, and of the CAs that they trust."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from colonnade.components.shared.postgres import direct
from colonnade.components.tls.alerts import METRIC
from colonnade.components.tls.authorities import trusted
from colonnade.components.tls.leaf import end, issue
from colonnade.model.authority import FOLDER, Authority, trusted_path
from colonnade.model.layout import Certificate, Layout
from colonnade.model.resources import Directory, File, Package, Resource
from colonnade.model.site import Role, Server
from colonnade.onhost.lib.metrics import FOLDER as METRICS
from colonnade.onhost.lib.metrics import Sample, as_text, path_of

ROOT = "/etc/colonnade/tls"
CA = f"{ROOT}/ca.crt"
# A command that designs a site twice, before and after a change, signs its certificates once.
_issue_once = lru_cache(maxsize=4096)(issue)


def server_files(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the server's certificates and keys, the CAs that it trusts, and the metrics of their expiry."""
    yield Package("openssl")
    yield Directory(ROOT)
    # For programs that only verify: they need no folder of their own.
    yield File(CA, trusted(layout.vault, Authority.SITE))
    yield from client_authorities(layout, server)
    for certificate in layout.certificates_on[server.name]:
        yield from files(layout, certificate)
    # These follow the apps' logins, which a component's `listen` does not know.
    for app in direct.apps_on_tls(layout.site) if server.has(Role.APP) else ():
        yield Directory(direct.certificates_folder(app))
        for certificate in direct.certificates(layout, app, server):
            yield from files(layout, certificate)
    yield from metrics(layout, server)


def client_authorities(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields a file of trusted CAs for each set of clients that the server's listeners accept."""
    yield Directory(FOLDER)
    for clients in dict.fromkeys(listener.clients for listener in layout.listeners_on[server.name]):
        if clients:
            yield File(trusted_path(*clients), trusted(layout.vault, *clients))


def metrics(layout: Layout, server: Server) -> Iterable[Resource]:
    """Yields the metrics of the certificates' expiry.

    The dates are known here, so nothing on the server has to read certificates.
    """
    names = tuple(certificate.component for certificate in layout.certificates_on[server.name])
    yield Directory(METRICS)
    yield File(path_of("certificates"), ends(names, end(layout.vault).timestamp()))


@lru_cache(maxsize=64)
def ends(daemons: tuple[str, ...], last: float) -> str:
    """Returns the text of the expiry metrics. It is the same on all servers with the same daemons."""
    samples = [Sample(METRIC, last, {"daemon": name}) for name in daemons]
    return as_text(samples, {METRIC: "When the daemon's certificate ends."})


def files(layout: Layout, certificate: Certificate) -> Iterable[Resource]:
    """Issues the certificate, and yields its folder, its files and the CAs that its daemon trusts."""
    leaf = _issue_once(layout.vault, certificate)
    group = certificate.group
    yield Directory(certificate.directory, group=group, mode=0o750)
    yield File(certificate.ca_path, trusted(layout.vault, certificate.servers))
    if certificate.bundle:
        yield File(certificate.bundle_path, leaf.certificate + leaf.key, group=group, mode=0o640, secret=True)
    else:
        yield File(certificate.certificate_path, leaf.certificate)
        yield File(certificate.key_path, leaf.key, owner=certificate.owner, group=group, mode=0o640, secret=True)
