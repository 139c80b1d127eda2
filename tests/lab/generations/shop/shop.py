"""An app that says what it runs with. Files in its release, and keys in its cache, make it misbehave."""

import json
import os
import signal
import socket
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

if os.environ.get("COLOR") == "invisible":
    sys.exit("there is no such color")
time.sleep(int(os.environ.get("BOOT", "0")))


def is_set(key):
    url = urlsplit(os.environ["VALKEY_URL"])
    with socket.create_connection((url.hostname, url.port)) as cache, cache.makefile() as answers:
        cache.sendall(f"AUTH {url.username} {url.password}\r\nEXISTS {key}\r\n".encode())
        return [answers.readline(), answers.readline()][1].strip() == ":1"


def app(environ, start_response):
    if environ["PATH_INFO"] == "/slow":
        time.sleep(1)
    if environ["PATH_INFO"] == "/fill":
        (Path(environ["QUERY_STRING"]).expanduser() / "filler").write_bytes(bytes(30 << 20))
    start_response("200 OK", [("Content-Type", "application/json")])
    names = ("COLOR", "TOKEN", "SHADE", "COLONNADE_RELEASE")
    return [json.dumps({name: os.environ.get(name) for name in names}).encode()]


def process():
    """Works until it is asked to stop, and then for as long as the key `busy` is set."""
    name, stopping = f"{os.environ['COLONNADE_PROCESS']} {os.getpid()}", []
    signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
    print(f"{name} begins with {os.environ.get('COLOR')}")
    if name.startswith("queue") and (Path("crashes").exists() or is_set("crash")):
        time.sleep(3 if Path("crashes").exists() else 0.5)
        sys.exit("ImportError: no module named tasks")
    while not stopping or is_set("busy"):
        time.sleep(0.2)
    print(f"{name} ends")


def slow():
    print("waiting", flush=True)
    while is_set("busy"):
        time.sleep(0.2)
    import idna

    print(f"idna {idna.__version__}")


if __name__ == "__main__":
    {"process": process, "slow": slow}.get(sys.argv[1], lambda: print(sys.argv[1], os.environ.get("SHADE")))()
