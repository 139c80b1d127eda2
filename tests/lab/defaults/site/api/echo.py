"""An app without TLS. It logs each POST's path, and answers with its server's name and the body."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Echo(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(b"")

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        sys.stdout.write(f"posted {self.path}\n")
        self.answer(body)

    def answer(self, body):
        text = f"{os.environ['COLONNADE_SERVER']} ".encode() + body
        self.send_response_only(200)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)


ThreadingHTTPServer(("", int(os.environ["PORT"])), Echo).serve_forever()
