"""An app that names its server, and passes requests below /search/ on to the private app `search`."""

import os
import signal
import sys
import time
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen


def app(environ, start_response):
    status, body = 200, os.environ["COLONNADE_SERVER"].encode()
    if environ["PATH_INFO"].startswith("/search/"):
        status, body = ask_search(environ)
    start_response(f"{status} Answer", [("Content-Length", str(len(body)))])
    return [body]


def ask_search(environ):
    url = f"{os.environ['SEARCH_PRIVATE_URL']}{environ['PATH_INFO'].removeprefix('/search')}?{environ['QUERY_STRING']}"
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {os.environ['MEILI_MASTER_KEY']}"}
    try:
        with urlopen(Request(url, environ["wsgi.input"].read() or None, headers)) as answer:
            return answer.status, answer.read()
    except HTTPError as error:
        return error.code, error.read()


def process():
    """Needs two seconds to stop, so that a successor that does not wait is seen beside it."""
    stopping = []
    signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
    print(f"{os.environ['COLONNADE_PROCESS']} begins on {os.environ['COLONNADE_SERVER']}")
    if Path(f"{os.environ['COLONNADE_PROCESS']}-crashes").exists():
        sys.exit("ImportError: no module named chat")
    while not stopping:
        time.sleep(0.2)
    time.sleep(2)
    print(f"{os.environ['COLONNADE_PROCESS']} has finished its work")


if __name__ == "__main__":
    process()
