"""The app of a site's life. It stores rows and files, and each of its programs shows what it runs.

`release.json` beside this file has the release's version, its migrations, its flaw and the libraries that it needs.
"""

import ctypes
import json
import os
import signal
import socket
import sys
import threading
import time
from contextlib import closing
from hashlib import sha256
from pathlib import Path
from urllib.parse import urlsplit

RELEASE = json.loads(Path("release.json").read_text())
TABLES = """
CREATE TABLE IF NOT EXISTS entries (key text PRIMARY KEY);
CREATE TABLE IF NOT EXISTS runs (kind text, at float8, identity json);
CREATE TABLE IF NOT EXISTS migrations (number int);
"""
# Seconds after which a program with a flaw fails.
GOOD_START = 2
STARTED = time.time()


def sql(query, *values):
    import psycopg2  # Not above: `build` and `collect` need no database.

    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    with closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(query, values)
        return cursor.fetchall() if cursor.description else []


def identity(kind):
    for library in RELEASE["libraries"]:
        ctypes.CDLL(library)
    return {
        "kind": kind,
        "app": os.environ["LEDGER"],
        "version": RELEASE["version"],
        "python": "{}.{}".format(*sys.version_info),
        "release": os.environ["COLONNADE_RELEASE"],
        "variables": {name: os.environ[name] for name in ("COLOUR", "BOOT_SECONDS", "TOKEN")},
        "key": sha256(os.environ["SECRET_KEY"].encode()).hexdigest()[:12],
        "database": urlsplit(os.environ["DATABASE_URL"]).path[1:],
        "started": STARTED,
    }


def use_services():
    """Log in to the database and the cache anew, and look at the uploads."""
    sql("SELECT count(*) FROM migrations")
    url = urlsplit(os.environ["VALKEY_URL"])
    with socket.create_connection((url.hostname, url.port), timeout=10) as cache, cache.makefile() as answers:
        cache.sendall(f"AUTH {url.username} {url.password}\r\nSET key value\r\n".encode())
        if (answer := answers.readline() + answers.readline()) != "+OK\n+OK\n":
            raise OSError(f"the cache answers {answer!r}")
    Path("media/absent").exists()


def show(kind):
    """Keep this program's identity in a file in memory, which root finds in /proc whatever the unit is called."""
    # A release's own Python can lack os.memfd_create.
    file = ctypes.CDLL(None).memfd_create(b"ledger", 1)
    record = {**identity(kind), "served": 0, "error": "no answer yet"}
    while True:
        os.pwrite(file, json.dumps(record).ljust(2000).encode(), 0)
        time.sleep(3 if record["served"] else 0.5)
        try:
            use_services()
            record.update(served=time.time(), error="")
        except Exception as error:
            record.update(error=repr(error)[:500])
            print(f"a {kind} of {record['app']} cannot work: {record['error']}", flush=True)


def answer(method, page, key):
    if RELEASE["flaw"] == "health":
        return "500 Unhealthy", ""
    if (method, page) == ("POST", "rows"):
        sql("INSERT INTO entries VALUES (%s) ON CONFLICT DO NOTHING", key)
    elif (method, page) == ("POST", "files"):
        with Path("media", key).open("w") as file:
            file.write(key)
    elif page == "schema":
        for number in RELEASE["migrations"]:
            sql(f"TABLE table{number}")
    elif page == "domains":
        labels = ("ada", f"v{RELEASE['version']}")
        return "200 OK", json.dumps([f"{label}.{os.environ['LEDGER']}.example.com" for label in labels])
    elif page == "metrics":
        return "200 OK", f"ledger_version {RELEASE['version']}\n"
    return "200 OK", f"{os.environ['LEDGER']} {RELEASE['version']}"


def create_app():
    def app(request, respond):
        page, _, key = request["PATH_INFO"].removeprefix("/ledger/").partition("/")
        try:
            status, body = answer(request["REQUEST_METHOD"], page, key)
        except Exception as error:
            status, body = "503 Unavailable", repr(error)
        respond(status, [("Content-Type", "text/plain"), ("Content-Length", str(len(body.encode())))])
        return [body.encode()]

    if RELEASE["flaw"] == "worker":
        sys.exit("this release does not start")
    time.sleep(int(os.environ["BOOT_SECONDS"]))
    threading.Thread(target=show, args=("worker",), daemon=True).start()
    return app


def serve():
    from socketserver import TCPServer, ThreadingMixIn
    from wsgiref.simple_server import WSGIRequestHandler, WSGIServer, make_server

    class Server(ThreadingMixIn, WSGIServer):
        request_queue_size = 128

        def server_bind(self):
            # HTTPServer would look its own name up in DNS.
            TCPServer.server_bind(self)
            self.server_name, self.server_port = "ledger", 3000
            self.setup_environ()

    class Quiet(WSGIRequestHandler):
        def log_message(self, *_):
            pass

    make_server("", 3000, create_app(), Server, Quiet).serve_forever()


def process():
    threading.Thread(target=show, args=("process",), daemon=True).start()
    time.sleep(GOOD_START if RELEASE["flaw"] == "process" else 1e9)
    sys.exit("this release's process ends")


def busy():
    """Work on a task that never ends."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    show("busy")


def once():
    show("once")


def detached():
    show("detached")


def record_run(kind):
    sql("INSERT INTO runs VALUES (%s, %s, %s)", kind, STARTED, json.dumps(identity(kind)))


def job():
    record_run("job")
    print(f"the job of {os.environ['LEDGER']} {RELEASE['version']} has run")


def migrate():
    """Skip the migrations that have run, as frameworks do. Like most of them, take no lock."""
    if RELEASE["flaw"] == "migration":
        sys.exit("this release's migration fails")
    sql(TABLES)
    for number in sorted(set(RELEASE["migrations"]) - {row[0] for row in sql("TABLE migrations")}):
        time.sleep(1)
        sql(f"CREATE TABLE IF NOT EXISTS table{number} (); INSERT INTO migrations VALUES (%s)", number)  # noqa: S608
    record_run("migrate")


def downgrade():
    """Undo the migrations of other releases."""
    for number in {row[0] for row in sql("TABLE migrations")} - set(RELEASE["migrations"]):
        sql(f"DROP TABLE table{number}; DELETE FROM migrations WHERE number = %s", number)  # noqa: S608


def build():
    Path("built").write_text(str(RELEASE["version"]))


def collect():
    Path("static").mkdir(exist_ok=True)
    Path("static/version.txt").write_text(Path("built").read_text())


if __name__ == "__main__":
    for name in sys.argv[1:]:
        globals()[name]()
