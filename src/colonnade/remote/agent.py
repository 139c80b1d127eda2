"""Runs a function of `onhost/steps/` on a server. Its source goes with the first request, and does not stay there.

texts = await ask(remote, read_texts, paths=["/etc/hosts"])
"""

from __future__ import annotations

import base64
import inspect
import json
import re
import zlib
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, asynccontextmanager
from functools import cache
from pathlib import Path
from typing import Any, ParamSpec, TypeVar

from colonnade.errors import UserError
from colonnade.model.sources import needed_modules, source_text, without_comments
from colonnade.remote.channels import Process
from colonnade.remote.connection import AgentProcess, KeyRemote, Remote
from colonnade.remote.greeting import NOT_RUN
from colonnade.remote.login import LoginRefused, unreachable
from colonnade.remote.waiting import pending
from colonnade.version import VERSION

P = ParamSpec("P")
R = TypeVar("R")

# -I: no user site, no PYTHON* variables; -S: no site-packages: half the start time of a plain python3.
# The first line of standard input is the length of the program, the rest the request.
COMMAND = (
    "/usr/bin/python3 -I -S -c "
    '\'import sys;i=sys.stdin.buffer;exec(compile(i.read(int(i.readline())),"colonnade","exec"))\''
)
MADE_BY_BOOT = ("colonnade", "colonnade.onhost", "colonnade.version")
BOOT = f"""
import binascii, json, os, sys, types, zlib
os.umask(0o022)
for name in {MADE_BY_BOOT}:
    sys.modules[name] = types.ModuleType(name)
    sys.modules[name].__path__ = []
sys.modules["colonnade.version"].VERSION = "{VERSION}"
while line := sys.stdin.buffer.readline():
    request = json.loads(line)
    modules = request["modules"]
    for name, source in json.loads(zlib.decompress(binascii.a2b_base64(modules))) if type(modules) is str else modules:
        module = sys.modules[name] = types.ModuleType(name)
        module.__source__ = source
        exec(compile(source, name.rpartition(".")[2] + ".py", "exec"), module.__dict__)
    step = getattr(sys.modules[request["module"]], request["step"])
    sys.modules["colonnade.onhost.lib.answers"].answer(lambda: step(**request["arguments"]))
    if not request["more"]:
        break
"""

# What a server needs before the first apply: as it complains, as we say it, what to do.
CAUSES = (
    (
        "sudo: .*(password is required|not in the sudoers|not allowed)",
        "sudo asks for a password",
        "allow it: ALL=(ALL) NOPASSWD: ALL in /etc/sudoers.d",
    ),
    ("sudo: (command )?not found", "there is no sudo", "install it, or log in as root: user under [ssh]"),
    ("/usr/bin/python3: (not found|No such file)", "there is no Python", "apt-get install python3"),
    ("Password change required", "the account's password has expired", "log in once with ssh, and set a new one"),
)
# What cloud-init lets root's key print.
OTHER_USER = re.compile(r'login as the user "([\w.-]+)"')


class StepFailed(UserError):
    """The server has answered, and the step has failed there."""


async def ask(remote: Remote, step: Callable[P, R], /, *args: P.args, **kwargs: P.kwargs) -> R:
    """Runs the step and returns its result. The process stays for the next request as long as the connection does."""
    line = await exchange(remote, step.__name__, _request(remote, step, args, kwargs), _modules(remote, step))
    result: R = _result(remote, line)
    return result


async def ask_granted(remote: Remote, request: Mapping[str, Any]) -> Any:
    """Sends a developer's request for which an operator has no step, and returns its result."""
    return _result(remote, await exchange(remote, request["verb"], request))


async def exchange(remote: Remote, name: str, request: Mapping[str, Any], modules: Iterable[str] = ()) -> bytes:
    """Sends one line to the process that stays, with the modules that it lacks, and returns the line of its answer."""
    with _pending_step(remote, name):
        async with remote.borrow_agent(COMMAND) as agent_process:
            lacking = [module for module in modules if module not in agent_process.known]
            line = _line(request, lacking, more=True, compress=True)
            agent_process.write((b"" if agent_process.known else opening(remote)) + line)
            agent_process.known.update(lacking)
            if not (answer := await agent_process.line()):
                raise await early_end_error(remote, name, agent_process.process)
    return answer


async def follow(
    remote: Remote, on_answer: Callable[[R], None], step: Callable[P, Iterator[R]], /, *args: P.args, **kwargs: P.kwargs
) -> None:
    """Runs a step that is a generator, and calls `on_answer` with each value as it comes."""
    with _pending_step(remote, step.__name__):
        status, error = await remote.stream(
            COMMAND, payload(step, *args, **kwargs), lambda line: on_answer(parse_answer(remote, line))
        )
    if status != 0:
        raise agent_error(remote, step.__name__, error)


async def send(
    remote: Remote,
    source: Path,
    sent: Callable[[int], None],
    step: Callable[P, R],
    /,
    *args: P.args,
    **kwargs: P.kwargs,
) -> R:
    """Runs a step with a file on its standard input. `sent` gets the size of each piece."""
    request = _request(remote, step, args, kwargs)
    head = opening(remote) + _line(request, _modules(remote, step), more=False, compress=True)
    with _pending_step(remote, step.__name__):
        status, output, error = await remote.feed(COMMAND, head, source, sent)
    if status != 0:
        raise agent_error(remote, step.__name__, error)
    result: R = _result(remote, output)
    return result


@asynccontextmanager
async def open_agent(
    remote: Remote, step: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs
) -> AsyncIterator[AgentProcess]:
    """Starts a step, and gives its pipes. Write nothing before its first line: what reads the program would take it."""
    async with remote.open_process(COMMAND) as agent_process:
        agent_process.write(payload(step, *args, **kwargs))
        yield agent_process


def _pending_step(remote: Remote, name: str) -> AbstractContextManager[None]:
    return pending(remote.server.name, f"answer ({name.replace('_', ' ')})")


def payload(step: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs) -> bytes:
    """Returns the standard input with which COMMAND runs this one step."""
    return program() + _line(_request(None, step, args, kwargs), _modules(None, step), more=False)


def program() -> bytes:
    """Returns what starts the agent: the program's length, and the program. A request of one line follows."""
    return b"%d\n%s" % (len(BOOT), BOOT.encode())


def opening(remote: Remote) -> bytes:
    """Returns what comes before the first request. For a deploy key the server has its own copy of the code."""
    return b"" if isinstance(remote, KeyRemote) else program()


def request_line(remote: Remote, step: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs) -> bytes:
    """Returns a request after which the agent ends."""
    return _line(_request(remote, step, args, kwargs), _modules(remote, step), more=False)


def _request(
    remote: Remote | None, step: Callable[..., object], args: Iterable[object], kwargs: Mapping[str, object]
) -> dict[str, Any]:
    """Returns the request that calls a step with these arguments, in an operator's or a deploy key's form."""
    arguments = inspect.signature(step).bind(*args, **kwargs).arguments
    if not isinstance(remote, KeyRemote):
        return {"module": step.__module__, "step": step.__name__, "arguments": arguments}
    # It imports all steps of a deploy, which other commands do not need.
    from colonnade.onhost.programs.deploy_keys.step_names import NAMES

    verb, op = NAMES[step]
    return {"verb": verb, "op": op, **arguments}


def _modules(remote: Remote | None, step: Callable[..., object]) -> list[str]:
    """Returns the modules that the server needs for the step. BOOT makes the packages and the version itself."""
    needed = () if isinstance(remote, KeyRemote) else ("colonnade.onhost.lib.answers", *needed_modules(step.__module__))
    return [name for name in dict.fromkeys(needed) if name not in MADE_BY_BOOT]


def _line(request: Mapping[str, Any], modules: Iterable[str], *, more: bool, compress: bool = False) -> bytes:
    """Encodes a request as a line of JSON, with the sources of the modules that it needs."""
    sources = tuple((name, _source(name)) for name in modules)
    message = {"modules": _compressed(sources) if compress and sources else sources, "more": more, **request}
    return json.dumps(message, separators=(",", ":")).encode() + b"\n"


@cache
def _compressed(sources: tuple[tuple[str, str], ...]) -> str:
    """Compresses the sources.

    After a pause TCP sends 14 kB and waits for an answer, and a deploy's first survey has 54 kB of source.
    """
    return base64.b64encode(zlib.compress(json.dumps(sources).encode())).decode()


@cache
def _source(module: str) -> str:
    """Returns a module's source as it is sent, without comments."""
    return without_comments(source_text(module))


def parse_answer(remote: Remote, line: bytes) -> Any:
    """Returns a line of the agent as a value. Raises UserError for a text that the login has printed late."""
    try:
        return json.loads(line)
    except ValueError as error:
        raise _foreign_text(remote, line) from error


def _foreign_text(remote: Remote, line: bytes) -> UserError:
    """Returns the error for a line that is no answer: a lost connection, or text that the login prints."""
    text = line.decode(errors="replace").strip()
    if text.startswith(('{"', '["')) and not line.endswith(b"\n"):
        return unreachable(remote.server, "the connection was lost", "run the command again")
    # After a text without a line break comes the answer, which may have secrets.
    problem = f"the login prints a text of its own: {text.partition('{')[0][:200]!r}"
    return UserError(remote.server.name, problem, "let ~/.bashrc on the server print only in a terminal")


def _result(remote: Remote, line: bytes) -> Any:
    """Returns the result in an answer's line. Raises StepFailed if the step has failed."""
    answer = parse_answer(remote, line)
    if not isinstance(answer, dict):
        raise _foreign_text(remote, line)
    if "problem" in answer:
        raise StepFailed(remote.server.name, answer["problem"], "see colonnade status", detail=answer["detail"])
    return answer["answer"]


async def early_end_error(remote: Remote, name: str, agent: Process) -> UserError:
    """Returns why the agent has ended without an answer."""
    error = await agent.stderr.read()
    await agent.wait_closed()
    if agent.exit_status is None:
        return unreachable(remote.server, "the connection was lost", "run the command again")
    return agent_error(remote, name, error)


def agent_error(remote: Remote, step: str, error: bytes) -> UserError:
    """Translates the error output of a failed agent into a UserError, with a hint for known causes."""
    text = error.decode(errors="replace").strip()
    if printed := text.partition(NOT_RUN)[2]:
        other = OTHER_USER.search(printed)
        hint = f'user = "{other[1]}" in [ssh]' if other else "set user in [ssh] to the user of the server's image"
        return LoginRefused(remote.server, f"{NOT_RUN}{printed[:200]!r}", hint)
    for words, problem, hint in CAUSES:
        if re.search(words, text):
            return UserError(remote.server.name, problem, hint)
    return UserError(remote.server.name, f"{step} failed on the server", detail=text[-2000:])
