"""The lab's package source, with this computer's real apt, in front of a mirror that the test runs."""

from __future__ import annotations

import base64
import ssl
import subprocess
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest

from colonnade.lab import package_server
from colonnade.lab.package_server import Cache, Server, upstream_url

PACKAGE = "/debian/pool/main/n/nginx/nginx_1.26.3-3%2bdeb13u1%7ebpo_amd64.deb"
INDEX = "/debian/dists/trixie/InRelease"
needs_apt = pytest.mark.skipif(not Path(package_server.DOWNLOAD[0]).exists(), reason="this computer has no apt")


class Mirror(BaseHTTPRequestHandler):
    """Each file holds the number of its request."""

    # Lets the client close the connection. Python would close it without TLS's last message, which apt 3 demands.
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.server.requests.append((self.path, self.headers["Authorization"]))
        self.send_response({"missing": 404, "broken": 403}.get(self.path.rpartition("/")[2], 200))
        self.send_header("Content-Length", "1")
        self.end_headers()
        self.wfile.write(b"%d" % len(self.server.requests))


@pytest.fixture
def serve():
    with ExitStack() as stack:

        def start(server):
            stack.enter_context(server)
            Thread(target=server.serve_forever, args=(0.01,)).start()
            stack.callback(server.shutdown)
            return server

        yield start


@pytest.fixture
def apt_conf(tmp_path, monkeypatch):
    """All of apt's configuration: no proxy of this computer gets the requests."""
    (tmp_path / "main.conf").write_text(f'Dir::Etc::parts "{tmp_path}/none"; Dir::Etc::main "{tmp_path}/apt.conf";\n')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "main.conf"))
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    return tmp_path / "apt.conf"


@pytest.fixture
def mirror(apt_conf):
    server = ThreadingHTTPServer(("127.0.0.1", 0), Mirror)
    server.requests, server.address = [], f"127.0.0.1:{server.server_port}"
    return server


@pytest.fixture
def source(serve, tmp_path):
    """Starts a source for a mirror's URL; returns what sends a request to it."""

    def start(url, prefix=()):
        server = serve(Server(("127.0.0.1", 0), {"debian": url}, Cache(tmp_path, prefix)))

        def request(target, method="GET"):
            with closing(HTTPConnection(*server.server_address)) as connection:
                connection.request(method, target)
                response = connection.getresponse()
                return response.read() if response.status == 200 else response.status

        return request

    return start


@pytest.mark.parametrize(
    "target",
    [
        "http://example.org/debian/dists/trixie/InRelease",
        "//example.org/debian/dists/trixie/InRelease",
        "/other/dists/trixie/InRelease",
        "/debian/README",
        "/debian/pool/../../private",
        "/debian/pool/%2e%2e/%2e%2e/private",
        "/debian/pool/%252e%252e/private",
        "/debian/pool/a?b",
        "/debian/pool/a%0a",
    ],
)
def test_nothing_but_an_archive_is_served(target):
    assert upstream_url({"debian": "https://example.org/mirror/"}, target) is None


@needs_apt
def test_a_package_is_downloaded_once_and_an_index_each_time(serve, mirror, source):
    request = source(f"http://{serve(mirror).address}/mirror/")
    assert [request(target) for target in (PACKAGE, PACKAGE, INDEX, INDEX)] == [b"1", b"1", b"2", b"3"]
    assert mirror.requests[0][0].lower() == "/mirror/pool/main/n/nginx/nginx_1.26.3-3%2bdeb13u1~bpo_amd64.deb"


@needs_apt
def test_it_is_no_proxy(serve, mirror, source):
    request = source(f"http://{serve(mirror).address}/debian")
    assert request(f"http://{mirror.address}{INDEX}") == 403
    assert request(mirror.address, "CONNECT") == 501
    assert mirror.requests == []


@needs_apt
def test_a_missing_file_differs_from_a_mirror_that_fails(serve, mirror, source):
    request = source(f"http://{serve(mirror).address}")
    assert (request("/debian/dists/missing"), request("/debian/dists/broken")) == (404, 502)


@needs_apt
def test_apts_proxy_is_used(serve, mirror, source, apt_conf):
    apt_conf.write_text(f'Acquire::http::Proxy "http://{serve(mirror).address}";\n')
    assert source("http://mirror.invalid/debian")(INDEX) == b"1"
    assert mirror.requests == [(f"http://mirror.invalid{INDEX}", None)]


@needs_apt
def test_an_https_mirror_needs_a_certificate_that_apt_trusts(serve, mirror, source, apt_conf, tmp_path):
    certificate, key = tmp_path / "cert.pem", tmp_path / "key.pem"
    create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
    subprocess.run([*create.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    mirror.socket = context.wrap_socket(mirror.socket, server_side=True)
    request = source(f"https://localhost:{serve(mirror).server_port}/debian")
    apt_conf.write_text('Acquire::Retries "0";\n')
    assert request(INDEX) == 502
    apt_conf.write_text(f'Acquire::https::CaInfo "{certificate}";\n')
    assert request(INDEX) == b"1"


@needs_apt
def test_a_mirrors_password_is_in_no_command_line(serve, mirror, source, tmp_path):
    record = ("sh", "-c", f'echo "$@" >{tmp_path}/argv; exec "$@"', "sh")
    assert source(f"http://ada:s3cret%40@{serve(mirror).address}/debian", record)(INDEX) == b"1"
    assert mirror.requests == [(INDEX, f"Basic {base64.b64encode(b'ada:s3cret@').decode()}")]
    assert "s3cret" not in (tmp_path / "argv").read_text()


@needs_apt
def test_a_mirror_can_be_a_folder(apt_conf, source, tmp_path):
    index = tmp_path / INDEX.lstrip("/")
    index.parent.mkdir(parents=True)
    index.write_text("local")
    request = source(f"file:{tmp_path}/debian")
    assert (request(INDEX), request("/debian/dists/missing")) == (b"local", 404)
