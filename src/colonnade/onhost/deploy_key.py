"""The agent as a deploy key gets it: installed by `apply`, and every request passes deploy_requests.py first."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from contextlib import suppress

from colonnade.onhost import collect, lock, migrate, release
from colonnade.onhost.deploy_requests import checked
from colonnade.onhost.release_state import MACHINE, PYTHON, ROOT, loaded
from colonnade.onhost.shared import Failed, exclusive, reply

LOCK = "/run/colonnade.deploy-key.{app}.lock"
# Bytes of a request. The list of 200,000 files takes 35 MB.
LONGEST = 128 << 20


def serve(grant_file: str) -> int:
    """Answers requests until standard input ends, or one is refused. The exit status."""
    while line := sys.stdin.buffer.readline(LONGEST):
        # Anew each time: a connection that is open must not outlast its grant.
        if not (grant := loaded(grant_file)):
            return refuse("this app has no deploy keys")
        try:
            sent = json.loads(line)
            verb, request = sent["verb"], checked(grant, sent)
        except Failed as failed:
            return refuse(failed.problem)
        except (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError):
            return refuse("this is not a request of a deploy or a rollback")
        try:
            status = answer(verb, request)
        except BlockingIOError:
            return refuse("an earlier request of this key is still running here")
        if verb in ("step", "lock") or not sent.get("more"):
            return status
    return 0


def answer(verb: str, request: dict) -> int:
    if verb == "hello":
        live = loaded(f"{ROOT}/{request['app']}/current/release.json") or {}
        reply({**request, "python": PYTHON, "machine": MACHINE, "runtime": live.get("runtime")})
    elif verb == "lock":
        lock.main(request)
    elif verb == "step":
        return run_step(request["script"])
    else:
        # One at a time: what a request has checked in a release, no other may replace before it is used.
        with exclusive(LOCK.format(app=request["app"]), 90):
            {"release": release, "migrate": migrate, "collect": collect}[verb].main(request)
    return 0


def run_step(script: str) -> int:
    """It gets the rest of standard input, of which a part may be in Python's buffer."""
    process = subprocess.Popen(["/bin/sh", "-c", script], stdin=subprocess.PIPE)
    if process.stdin:
        with suppress(BrokenPipeError), process.stdin:
            shutil.copyfileobj(sys.stdin.buffer, process.stdin)
    return process.wait()


def refuse(reason: str) -> int:
    print(f"refused: {reason}", file=sys.stderr)
    return 1
