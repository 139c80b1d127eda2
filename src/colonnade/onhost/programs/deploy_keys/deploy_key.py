"""The agent as a deploy key or a developer gets it: installed by `apply`, and every request is checked first."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Any, cast

from colonnade.onhost.lib import developer_keys
from colonnade.onhost.lib.answers import Document, Failed, answer, reply
from colonnade.onhost.lib.files import exclusive
from colonnade.onhost.lib.own_files import beside_launcher
from colonnade.onhost.programs.deploy_keys import deploy_requests, developer_requests
from colonnade.onhost.programs.deploy_keys.grant import DeveloperGrant, Grant, Person
from colonnade.onhost.steps.release_state import loaded

LOCK = "/run/colonnade.deploy-key.{app}.lock"
# Bytes of a request. The list of 200,000 files takes 35 MB.
LONGEST = 128 << 20
MALFORMED = (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError)
# These replace nothing in a release, and may take long.
WITHOUT_LOCK = ("lock", "event", "pages", "detached", "status")


def main(app: str, key: str = "") -> int:
    """`key` is a developer's fingerprint. It comes from the forced command, and sudo allows no other."""
    folder = beside_launcher(f"accounts/{app}")
    os.chdir("/")
    os.umask(0o022)
    command_line = os.environ.pop("SSH_ORIGINAL_COMMAND", "")
    if key and command_line != developer_keys.REQUESTS:
        return run_command_line(app, folder, key, command_line)
    return serve(app, folder, key)


def serve(app: str, folder: str, key: str) -> int:
    """Answers requests until standard input ends, or one is refused. Returns the exit status."""
    while line := sys.stdin.buffer.readline(LONGEST):
        try:
            sent = json.loads(line)
            verb, call = sent["verb"], checked(app, folder, key, sent)
        except Failed as failed:
            return refuse(failed.problem)
        except MALFORMED:
            return refuse("this is not a request of a deploy or a rollback")
        # `releases` and `exec` begin with a survey, and must not wait for a colleague's migration.
        only_looks = bool(key) and verb == "release" and sent["op"] == "survey"
        try:
            status = run_call(verb, app, call, needs_lock=verb not in WITHOUT_LOCK and not only_looks)
        except BlockingIOError:
            return refuse("an earlier request of this key is still running here")
        if verb in ("step", "lock") or not sent.get("more"):
            return status
    return 0


def checked(app: str, folder: str, key: str, request: Document) -> partial[Any]:
    """Returns the request's call. Reads the grants anew each time: an open connection must not outlast them."""
    if not (grant := cast(Grant | None, loaded(f"{folder}/grant.json"))):
        raise Failed("this app has no deploy keys")
    if not key:
        return deploy_requests.checked(grant, request)
    return developer_requests.checked(grant, *read_developer(app, folder, key), request)


def read_developer(app: str, folder: str, key: str) -> tuple[DeveloperGrant, Person]:
    """Returns what the developer may do, and who that is. Raises Failed if the developer was removed."""
    granted = cast(DeveloperGrant | None, loaded(f"{folder}/{developer_keys.GRANT}"))
    is_removed = key in (loaded(developer_keys.REMOVED) or {}).get(app, ())
    if is_removed or not granted or key not in granted["names"]:
        raise Failed(f"this key is no longer that of a developer of {app}")
    return granted, Person(granted["names"][key], key)


def run_command_line(app: str, folder: str, key: str, line: str) -> int:
    """Runs a developer's `logs` or `exec`, and returns the exit status. Neither takes a lock."""
    try:
        call = developer_requests.checked_command_line(app, *read_developer(app, folder, key), line)
    except Failed as failed:
        return refuse(failed.problem)
    except MALFORMED:
        return refuse("this is not a command of colonnade")
    try:
        return int(call())
    except Failed as failed:
        print(failed.problem, file=sys.stderr)
        return 1


def run_call(verb: str, app: str, call: Callable[[], Any], *, needs_lock: bool) -> int:
    """Runs the call and returns the exit status."""
    if verb == "step":
        return int(call())
    if verb == "hello":
        reply(call())
    elif needs_lock:
        # One at a time: what a request has checked in a release, no other may replace before it is used.
        with exclusive(LOCK.format(app=app), 90):
            answer(call)
    else:
        answer(call)
    return 0


def refuse(reason: str) -> int:
    print(f"refused: {reason}", file=sys.stderr)
    return 1
