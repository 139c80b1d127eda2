"""Records tests/trial/traces anew: `python -m tests.trial.record`, as root, with strace and Debian's python3 and node.

Each program runs in namespaces of its own, in a read-only release with uploads, and with no network but loopback.
"""

from __future__ import annotations

import shlex
import subprocess
import tempfile
from pathlib import Path

from colonnade.trial.facts.calls import OPTIONS

TRACES = Path(__file__).parent / "traces"
LAYER = "0123456789abcdef"
SERVER = f"""
ip link set lo up
mount -t tmpfs none /srv
mkdir -p /srv/colonnade/web && cd /srv/colonnade/web
mkdir -p layers/{LAYER}/reports releases/1 uploads/files
ln -s ../../layers/{LAYER} releases/1/app
ln -s /srv/colonnade/web/uploads/files layers/{LAYER}/media
/usr/bin/python3 -c "import sqlite3; sqlite3.connect('layers/{LAYER}/search.db').execute('create table t (a)')"
mount --bind -o ro layers layers
cd releases/1/app
exec 3>"$TRACE"
mount -t tmpfs none /tmp
"""
PYTHON = {
    "right": """
import ctypes.util, os, shutil, socket, sqlite3, subprocess, tempfile
os.makedirs("media/2026/01"); open("media/2026/01/a.png", "w").close()
try: open("media/new/a", "w")
except OSError: os.mkdir("media/new"); open("media/new/a", "w")
tempfile.NamedTemporaryFile().close()
sqlite3.connect("search.db").execute("select * from t")
os.path.exists("local_settings.py"); shutil.which("pngquant"); subprocess.run(["true"])
server = socket.create_server(("0.0.0.0", 8001))
try: socket.create_connection(("::1", 8001), 1)
except OSError: socket.create_connection(("127.0.0.1", 8001), 1)
print("Not Found: /favicon.ico")
""",
    "missing-file": "open('règles de prix.json')",
    "left-out": "import os; os.path.isfile('.env'); os.path.isfile('keys/app.pem')",
    "missing-folder": "open('media/avatars/a.png', 'w')",
    "missing-program": "import subprocess; subprocess.run(['wkhtmltopdf'])",
    "missing-in-shell": "import os; os.system('pdftotext-9 a.pdf; true')",
    "missing-library": "import ctypes; ctypes.CDLL('libvips.so.4242')",
    "write": "open('reports/a.csv', 'w')",
    "write-folders": "import os; os.makedirs('data/a/b')",
    "log-file": "open('app.log', 'a')",
    "kept-in-tmp": "import os; os.mkdir('/tmp/files'); open('/tmp/a', 'w'); os.rename('/tmp/a', '/tmp/files/a.png')",
    "sqlite": "import sqlite3; sqlite3.connect('media/tasks').execute('create table t (a)')",
    "sqlite-read-only": "import sqlite3; sqlite3.connect('db.sqlite3')",
    "refused": "import socket; socket.create_connection(('127.0.0.1', 6379), 1)",
    "no-way-out": "import socket; socket.create_connection(('198.18.0.1', 587), 1)",
    "port": "import socket; socket.create_server(('0.0.0.0', 3000))",
    "port-taken": "import socket; s = socket.socket(); s.bind(('', 3000)); socket.socket().bind(('', 3000))",
    "loopback": "import socket; socket.create_server(('127.0.0.1', 8001))",
}
NODE = {
    "node-missing-file": "fs.readFileSync('prices.json')",
    "node-write": "fs.mkdirSync('data/a/b', {recursive: true})",
    "node-refused": "net.connect(5432, '127.0.0.1')",
    "node-port": "const server = net.createServer().listen(3000, () => server.close())",
}


def record(name, command):
    with tempfile.NamedTemporaryFile("r") as trace:
        script = SERVER + shlex.join(["strace", *OPTIONS, "--output=/proc/self/fd/3", *command])
        variables = {"PATH": "/usr/sbin:/usr/bin", "TRACE": trace.name, "LC_ALL": "C.UTF-8"}
        words = ["unshare", "--mount", "--net", "sh", "-ec", script]
        done = subprocess.run(words, env=variables, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        # All programs begin alike, so only the right one keeps what it found of the system's files.
        calls = [
            line for line in trace if name == "right" or " = -1 " in line or not ("/usr/" in line or "/lib/" in line)
        ]
    (TRACES / f"{name}.txt").write_text(f"{''.join(calls)}--- output\n{done.stdout}")


if __name__ == "__main__":
    for name, program in PYTHON.items():
        record(name, ["/usr/bin/python3", "-ISB", "-c", program])
    for name, program in NODE.items():
        record(name, ["/usr/bin/node", "-e", program])
