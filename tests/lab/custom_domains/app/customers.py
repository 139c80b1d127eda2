"""An app whose list of custom domains a test sets with PUT. Every other page shows what the app has got."""

import json
import os
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    listing = (200, b"[]")

    def do_PUT(self):
        Handler.listing = int(self.headers["X-Status"]), self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200, b"")

    def do_GET(self):
        if self.path == "/internal/domains":
            self.answer(*self.listing)
        else:
            seen = {"app": os.environ["APP"], "host": self.headers["Host"], "path": self.path}
            self.answer(200, json.dumps(seen).encode())

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


ThreadingTCPServer.allow_reuse_address = ThreadingTCPServer.daemon_threads = True
ThreadingTCPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
