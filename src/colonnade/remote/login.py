"""Logging in to a server: with what, which way, and what a refusal means."""

from __future__ import annotations

import asyncio
import shlex
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from tempfile import NamedTemporaryFile

from colonnade.errors import Exit, UserError
from colonnade.model.site import Access, Server
from colonnade.remote import waiting
from colonnade.remote.jump import end_login, jump
from colonnade.remote.ssh_config import names_agent_by_variable, resolved_config
from colonnade.remote.ssh_library import asyncssh

# A server that has not accepted the connection by then is unreachable: its kernel does that, however busy it is.
CONNECT_TIMEOUT = 5.0
KNOWN_HOSTS = Path("~/.ssh/known_hosts")


class LoginRefused(UserError):
    """The server answers, but runs no commands for this user."""

    def __init__(self, server: Server, problem: str, hint: str) -> None:
        super().__init__(server.name, problem, hint, exit_code=Exit.UNREACHABLE)


class _Login(asyncssh.SSHClient):
    """How far a login has come."""

    _connection: asyncssh.SSHClientConnection | None = None

    def connection_made(self, conn: asyncssh.SSHClientConnection) -> None:
        self._connection = conn

    @property
    def awaited(self) -> str:
        """Empty while there is no sign of the server."""
        if self._connection is None:
            return ""
        known = self._connection.get_extra_info
        if known("recv_cipher"):
            return "authentication"
        if known("server_version"):
            return "the key exchange"
        # A ProxyCommand has no peer, and starts whether the server is on or not.
        return "sshd's greeting" if known("peername") else ""


async def log_in(server: Server, access: Access, way: AsyncExitStack) -> asyncssh.SSHClientConnection:
    """Through a balancer, where the server has a private address alone. UserError names the server that refused."""
    if access.is_direct(server):
        return await _open(server, access)
    return await _open(server, access, await way.enter_async_context(jump(access, lambda lb: _open(lb, access))))


def unreachable(server: Server, problem: str, hint: str) -> UserError:
    return UserError(server.name, problem, hint, exit_code=Exit.UNREACHABLE)


def login_options(access: Access) -> dict[str, object]:
    """For asyncssh. What is missing is as in the user's configuration."""
    options: dict[str, object] = {
        "username": access.user,
        # _connect has the time limits.
        "connect_timeout": None,
        "login_timeout": 0,
        "keepalive_interval": 5,
        "keepalive_count_max": 3,
        "compression_algs": None,
    }
    if access.deploy_key:
        options |= {"client_keys": [access.deploy_key.encode()], "agent_path": None}
    elif access.key:
        options |= _key_options(access.key)
    if access.port:
        options["port"] = access.port
    if access.known_hosts:
        options["known_hosts"] = str(access.known_hosts)
    if not access.user_config:
        options["config"] = None
    return options


def _key_options(key: Path) -> dict[str, object]:
    """Servers refuse a login after a few keys: the agent's others must not come first."""
    public = key.with_name(f"{key.name}.pub")
    if public.exists() and (public.read_bytes().startswith(b"sk-") or _has_passphrase(key)):
        # Unlocked, it is in the agent, which also speaks to security keys.
        return {"client_keys": [], "agent_identities": [str(public)]}
    return {"client_keys": [str(key)], "agent_path": None}


def _has_passphrase(key: Path) -> bool:
    try:
        asyncssh.read_private_key(str(key))
    except asyncssh.KeyImportError as error:
        return "passphrase" in str(error).lower()
    except OSError:
        return False
    return False


async def _open(server: Server, access: Access, tunnel: object = ()) -> asyncssh.SSHClientConnection:
    try:
        return await _connect_as_configured(server, access, tunnel)
    except asyncssh.HostKeyNotVerifiable as error:
        raise _host_key_refused(server, access) from error
    except asyncssh.PermissionDenied as error:
        problem = f"login as {access.user} was refused"
        hint = "an operator must apply deploy_keys first" if access.deploy_key else "add your public key on the server"
        raise unreachable(server, problem, hint) from error
    except (ValueError, OSError, asyncssh.Error) as error:
        raise _not_opened(server, error) from error


async def _connect_as_configured(server: Server, access: Access, tunnel: object) -> asyncssh.SSHClientConnection:
    """ssh reads the user's configuration only where asyncssh cannot: that takes a process for each server."""
    refusal = None
    if not (access.user_config and names_agent_by_variable()):
        try:
            return await _connect(server, access, tunnel)
        except (ValueError, FileNotFoundError) as error:
            refusal = error
    config = await asyncio.to_thread(resolved_config, server.ssh_host, access.user) if access.user_config else None
    if config is None:
        raise refusal or ValueError("`ssh -G` cannot read them")
    with NamedTemporaryFile("w", prefix="colonnade-") as file:
        file.write(config)
        file.flush()
        return await _connect(server, access, tunnel, config=[file.name])


async def _connect(server: Server, access: Access, tunnel: object, **more: object) -> asyncssh.SSHClientConnection:
    """Gives up soon on a server that is off, and waits for a busy one while its login makes progress."""
    login, wait = _Login(), waiting.Wait(access.timeout, 0, waiting.on_slow_login)
    options = {"tunnel": tunnel, "client_factory": lambda: login, **login_options(access), **more}
    attempt = asyncio.ensure_future(asyncssh.connect(server.ssh_host, **options))
    try:
        await asyncio.wait([attempt], timeout=CONNECT_TIMEOUT)
        while not attempt.done():
            if not login.awaited:
                raise unreachable(server, f"no answer on {server.ssh_host} in {CONNECT_TIMEOUT:.0f} s", "is it on?")
            if wait.is_over({server.name: f"the login is slow: waiting for {login.awaited}"}):
                problem = f"accepts connections, but the login waited {access.timeout} s for {login.awaited}"
                raise unreachable(server, problem, "it is overloaded or hangs; to wait longer, raise timeout in [ssh]")
            await asyncio.wait([attempt], timeout=CONNECT_TIMEOUT / 10)
    except BaseException:
        end_login(attempt)
        raise
    return attempt.result()


def _not_opened(server: Server, error: Exception) -> UserError:
    problem = str(error) or type(error).__name__
    if isinstance(error, ValueError) and "passphrase" in problem.lower():
        return unreachable(server, "the SSH key has a passphrase", "ssh-add it, and keep its .pub file beside it")
    if "too many authentication failures" in problem.lower():
        problem = "the server ended the login before the right key was tried: your SSH agent has too many"
        return unreachable(server, problem, 'name the right one: key = "~/.ssh/id_ed25519" in [ssh]')
    # A file or a line that ssh would pass over.
    if isinstance(error, ValueError) or getattr(error, "filename", None):
        return unreachable(
            server, f"the SSH settings cannot be used: {problem}", "see ~/.ssh/config and [ssh] in the spec"
        )
    return unreachable(server, problem, "is it on, and is SSH open to you?")


def _host_key_refused(server: Server, access: Access) -> UserError:
    file, host = access.known_hosts or KNOWN_HOSTS, server.ssh_host
    if has_host_key(server, access):
        return unreachable(
            server,
            f"the host key of {host} is not the one in {file}",
            f"if the server was reinstalled, replace its line there: ssh-keygen -R {host}; "
            "if it was not, another machine answers in its place",
        )
    way = "" if access.is_direct(server) else f"-J {access.user}@{access.via[0].ssh_host} "
    if access.known_hosts:
        way = f"-o {shlex.quote(f'UserKnownHostsFile={file}')} {way}"
    return unreachable(
        server, f"{file} has no host key of {host}", f"log in once and accept it: ssh {way}{access.user}@{host}"
    )


def has_host_key(server: Server, access: Access) -> bool:
    """Return whether the operator has accepted a host key for the server."""
    file = access.known_hosts or KNOWN_HOSTS
    with suppress(OSError, ValueError):
        return any(asyncssh.match_known_hosts(str(file.expanduser()), server.ssh_host, "", None))
    return False
