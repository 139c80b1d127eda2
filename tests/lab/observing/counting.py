"""Runs on a server: an app without TLS, as those of images are, that counts its requests. It ignores PORT."""

import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT = 3000
requests = []


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.path == "/count":
            requests.append(self.path)
        # As lax as a framework may be.
        is_metrics = "stats" in self.path.lower() and self.headers["Host"] == "plain.example.com"
        page = f"plain_requests_total {len(requests)}\npatroni_primary 1\n" if is_metrics else "ok\n"
        self.send_response(200)
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page.encode())

    def do_POST(self) -> None:
        """It takes its time."""
        self.rfile.read(int(self.headers["Content-Length"]))
        time.sleep(45)
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass


if __name__ == "__main__":
    ThreadingHTTPServer(("", PORT), Handler).serve_forever()
