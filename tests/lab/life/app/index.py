"""The app with a disk. Its working folder is on the disk, and it answers only after it has written there."""

import os
from http.server import SimpleHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer

Path("pid").write_text(str(os.getpid()))
ThreadingTCPServer.allow_reuse_address = True
SimpleHTTPRequestHandler.log_message = lambda *_: None
ThreadingTCPServer(("", int(os.environ["PORT"])), SimpleHTTPRequestHandler).serve_forever()
