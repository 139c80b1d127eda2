"""Runs the on-host code: its source goes along with the first request, nothing of ours stays on the server."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from contextlib import asynccontextmanager
from functools import cache
from importlib import resources
from pathlib import Path
from typing import Any

from colonnade.errors import UserError
from colonnade.remote.connection import AgentProcess, KeyRemote, Remote
from colonnade.remote.login import unreachable
from colonnade.version import VERSION

# -I: no user site, no PYTHON* variables; -S: no site-packages: half the start time of a plain python3.
# The first line of standard input is the length of the program, the rest the request.
COMMAND = (
    "/usr/bin/python3 -I -S -c "
    '\'import sys;i=sys.stdin.buffer;exec(compile(i.read(int(i.readline())),"colonnade","exec"))\''
)
BOOT = f"""
import json, sys, types
for name in ("colonnade", "colonnade.onhost", "colonnade.version"):
    sys.modules[name] = types.ModuleType(name)
    sys.modules[name].__path__ = []
sys.modules["colonnade.version"].VERSION = "{VERSION}"
while line := sys.stdin.buffer.readline():
    request = json.loads(line)
    for name, source in request["modules"]:
        module = sys.modules["colonnade.onhost." + name] = types.ModuleType("colonnade.onhost." + name)
        exec(compile(source, name + ".py", "exec"), module.__dict__)
    sys.modules["colonnade.onhost." + request["verb"]].main(request)
    if not request["more"]:
        break
"""
# What each verb of the agent needs, the verb's own module last.
MODULES = {
    "read": ("document_versions", "shared", "manifest", "read"),
    "content": ("shared", "content"),
    "revisions": ("document_versions", "shared", "manifest", "content", "revisions"),
    "last_apply": ("document_versions", "shared", "manifest", "last_apply"),
    "apply": ("document_versions", "shared", "manifest", "waiting", "packages", "replace_files", "units", "apply"),
    "updates": ("shared", "packages", "updates"),
    "needs_restart": ("document_versions", "shared", "manifest", "packages", "read", "needs_restart"),
    "install_program": ("document_versions", "shared", "manifest", "install_program"),
    "probe": ("shared", "probe"),
    "uploads": ("shared", "uploads"),
    "usage": ("shared", "usage"),
    "sum_paths": ("shared", "sum_paths"),
    "lock": ("shared", "lock"),
    "fault": ("shared", "fault_undo", "fault"),
    "relay": ("relay",),
    "drill_files": ("shared", "drill_files"),
    "release": ("document_versions", "shared", "file_lists", "layers", "release_state", "worker_ports", "release"),
    "migrate": ("shared", "release_state", "waiting", "migrate"),
    "collect": ("shared", "layers", "release_state", "waiting", "opened_files", "collect"),
    "watch": ("shared", "watch"),
    "processes_with_passwords": ("shared", "processes_with_passwords"),
    "preflight": ("document_versions", "shared", "manifest", "read", "preflight"),
    "try_bucket": ("shared", "try_bucket"),
    "try_receivers": ("shared", "try_receivers"),
    "listen": ("shared", "listen"),
    "connect": ("shared", "listen", "connect"),
}

# What a server needs before the first apply: as it complains, as we say it, what to do.
CAUSES = (
    (
        "sudo: .*(password is required|not in the sudoers|not allowed)",
        "sudo asks for a password",
        "allow it: ALL=(ALL) NOPASSWD: ALL in /etc/sudoers.d",
    ),
    ("sudo: (command )?not found", "there is no sudo", "install it, or log in as root: user under [ssh]"),
    ("/usr/bin/python3: (not found|No such file)", "there is no Python", "apt-get install python3"),
)


@cache
def _source(name: str) -> str:
    """Comments and short docstrings are sent empty: the agent is most of what the deploy of a changed line sends."""
    text = resources.files("colonnade.onhost").joinpath(f"{name}.py").read_text()
    return re.sub(r'(?m)^( *)""".*"""$', r"\1''", re.sub(r"(?m)^ *# .*", "", text))


def payload(verb: str, request: Mapping[str, Any]) -> bytes:
    """What goes to standard input of a process for this request alone."""
    return program() + _line(verb, MODULES[verb], request, more=False)


def program() -> bytes:
    """What starts the agent: the program's length, the program. A request of one line follows."""
    return b"%d\n%s" % (len(BOOT), BOOT.encode())


def opening(remote: Remote) -> bytes:
    """What comes before the first request. For a deploy key the server has its own copy of the code."""
    return b"" if isinstance(remote, KeyRemote) else program()


def request_line(remote: Remote, verb: str, request: Mapping[str, Any]) -> bytes:
    """A request after which the agent ends."""
    return _line(verb, _modules(remote, verb), request, more=False)


def _modules(remote: Remote, verb: str) -> tuple[str, ...]:
    return () if isinstance(remote, KeyRemote) else MODULES[verb]


def _line(verb: str, names: Iterable[str], request: Mapping[str, Any], *, more: bool) -> bytes:
    modules = [(name, _source(name)) for name in names]
    message = {"modules": modules, "verb": verb, "more": more, **request}
    return json.dumps(message, separators=(",", ":")).encode() + b"\n"


async def ask(remote: Remote, verb: str, **request: Any) -> Any:
    """One request, one answer, from a process that stays for the next one as long as the connection does."""
    async with remote.borrow_agent(COMMAND) as agent_process:
        lacking = [name for name in _modules(remote, verb) if name not in agent_process.known]
        agent_process.write(
            (b"" if agent_process.known else opening(remote)) + _line(verb, lacking, request, more=True)
        )
        agent_process.known.update(lacking)
        if not (answer := await agent_process.line()):
            raise await _ended(remote, verb, agent_process)
    return json.loads(answer)


async def _ended(remote: Remote, verb: str, agent_process: AgentProcess) -> UserError:
    error = await agent_process.process.stderr.read()
    await agent_process.process.wait_closed()
    if agent_process.process.exit_status is None:
        return unreachable(remote.server, "the connection was lost", "run the command again")
    return agent_error(remote, verb, error)


async def follow(remote: Remote, verb: str, on_answer: Callable[[dict[str, Any]], None], **request: Any) -> None:
    """One request, an answer for each step as it is done."""
    status, error = await remote.stream(COMMAND, payload(verb, request), lambda line: on_answer(json.loads(line)))
    if status != 0:
        raise agent_error(remote, verb, error)


async def send(remote: Remote, verb: str, source: Path, sent: Callable[[int], None], **request: Any) -> Any:
    """One request with a file after it, one answer; `sent` gets the size of each piece."""
    head = opening(remote) + request_line(remote, verb, request)
    status, output, error = await remote.feed(COMMAND, head, source, sent)
    if status != 0:
        raise agent_error(remote, verb, error)
    return json.loads(output)


@asynccontextmanager
async def open_agent(remote: Remote, verb: str, **request: Any) -> AsyncIterator[AgentProcess]:
    """Lines in both directions for as long as the context lasts. Say nothing before the first line came: what reads
    the program would take it too."""
    async with remote.open_process(COMMAND) as agent_process:
        agent_process.write(payload(verb, request))
        yield agent_process


def agent_error(remote: Remote, verb: str, error: bytes) -> UserError:
    text = error.decode(errors="replace").strip()
    for words, problem, hint in CAUSES:
        if re.search(words, text):
            return UserError(remote.server.name, problem, hint)
    return UserError(remote.server.name, f"{verb} failed on the server", detail=text[-2000:])
