"""Ordinary setups of ssh, against a server in this process that accepts one key."""

import asyncio
import socket
import subprocess
import sys
from contextlib import asynccontextmanager

import asyncssh
import pytest

from colonnade.errors import UserError
from colonnade.model.site import Access
from colonnade.onhost.steps.content import read_texts
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote, connect
from colonnade.remote.greeting import MARK, Greeting, GreetingFilter
from colonnade.trial.server import find_access
from tests.remote.test_login import WEB, home, reports

__all__ = ["home", "reports"]
HOST_KEY, KEY, OTHER = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(3))
LIMA = "UserKnownHostsFile /dev/null\nStrictHostKeyChecking no\nUser ada\n"
CLOUD_INIT = b'Please login as the user "admin" rather than the user "root".\n\n'
PROXY = """import os, select, socket, sys, time
time.sleep(1)
server = socket.create_connection(("127.0.0.1", int(sys.argv[1]))).detach()
while True:
    source = select.select([0, server], [], [])[0][0]
    os.write(1 if source else server, os.read(source, 4096) or sys.exit())
"""


class Sshd(asyncssh.SSHServer):
    """The user `slow` takes twice as long as a silent server is waited for, and `locked` is refused."""

    def public_key_auth_supported(self):
        return True

    async def validate_public_key(self, username, key):
        await asyncio.sleep(1 if username == "slow" else 0)
        return username != "locked" and key.public_data == KEY.public_data

    def connection_requested(self, host, *_):
        return host == "127.0.0.1"


class Setup:
    def __init__(self, home):
        self.home, self.port, self.text_for_root, self.client = home, 0, b"", b"UNKNOWN 65535 65535"
        self.late_text = b""
        self.known = home / "known_hosts"
        self.known.write_bytes(b"127.0.0.1 " + HOST_KEY.export_public_key())
        self.key = home / "id"
        KEY.write_private_key(self.key)
        KEY.write_public_key(home / "id.pub")
        self.key.chmod(0o600)

    async def answer(self, process):
        text = self.text_for_root if process.get_extra_info("username") == "root" else b""
        process.stdout.write(text)
        if text == CLOUD_INIT:
            process.exit(142)
            return
        if MARK in process.command:
            process.stdout.write(f"{MARK}\n".encode() + self.late_text)
        if "SSH_CLIENT" in process.command:
            process.stdout.write(self.client)
        else:
            await process.stdin.readline()
            process.stdout.write(b'{"answer":{}}\n')
        process.exit(0)

    @asynccontextmanager
    async def serving(self, lines):
        options = {"server_host_keys": [HOST_KEY], "process_factory": self.answer, "encoding": None}
        server = await asyncssh.create_server(Sshd, "127.0.0.1", 0, **options)
        self.port = server.get_port()
        common = f"HostName 127.0.0.1\nPort {self.port}\nIdentityFile {self.key}\nUserKnownHostsFile {self.known}\n"
        (self.home / "config").write_text(f"Host web1\n{lines}\nHost *\n{common}")
        try:
            yield
        finally:
            server.close()

    def refusal(self, lines="", **access):
        """Returns the error of a login and a first request, or nothing."""

        async def attempt():
            async with self.serving(lines), connect(WEB, Access(**access)) as remote:
                await ask(remote, read_texts, paths=[])

        try:
            asyncio.run(attempt())
        except UserError as error:
            return str(error)
        return ""

    def trial_access(self, user="", **access):
        async def attempt():
            async with self.serving(LIMA):
                return await find_access(WEB, Access(**access), user)

        return asyncio.run(attempt())


@pytest.fixture
def ssh(home):
    return Setup(home)


@pytest.fixture
def agent(ssh, monkeypatch):
    # A socket's path is short.
    monkeypatch.chdir(ssh.home)
    monkeypatch.setenv("SSH_AUTH_SOCK", "agent")
    with subprocess.Popen(["ssh-agent", "-D", "-a", "agent"], stdout=subprocess.PIPE) as process:
        try:
            process.stdout.readline()
            subprocess.run(["ssh-add", "-q", ssh.key], check=True)
            yield
        finally:
            process.terminate()


@pytest.mark.parametrize("is_in_spec", [True, False])
def test_a_locked_key_is_to_be_added_to_the_agent(ssh, is_in_spec):
    KEY.write_private_key(ssh.key, "pkcs8-pem", passphrase="secret")
    assert ssh.refusal(key=ssh.key if is_in_spec else None).endswith(f"try: ssh-add {ssh.key}")


def test_a_key_that_the_agent_has_is_not_blamed(ssh, agent):
    KEY.write_private_key(ssh.key, "pkcs8-pem", passphrase="secret")
    assert ssh.refusal() == ""
    assert "add your public key" in ssh.refusal(user="locked")
    assert 'user = "ada" in [ssh]' in ssh.refusal("User ada", user="locked")


@pytest.mark.parametrize("name", ["id", "id.pub", None])
def test_a_password_manager_leaves_only_the_public_half_on_disk(ssh, agent, monkeypatch, name):
    ssh.key.unlink()
    key = name and ssh.home / name
    assert ssh.refusal("IdentitiesOnly yes", key=key) == ""
    monkeypatch.delenv("SSH_AUTH_SOCK")
    assert "unlock the password manager" in ssh.refusal("IdentitiesOnly yes", key=key)


@pytest.mark.parametrize(
    "line",
    [b"damaged", b"|1|damaged " + OTHER.export_public_key(), b"@what a b", b"\xff\xfe"],
    ids=["word", "hash", "marker", "bytes"],
)
@pytest.mark.parametrize("is_in_spec", [True, False])
def test_a_damaged_line_of_known_hosts_is_passed_over_and_admits_nobody(ssh, line, is_in_spec):
    file = ssh.known if is_in_spec else None
    ssh.known.write_bytes(line + b"\n" + ssh.known.read_bytes())
    assert ssh.refusal(known_hosts=file) == ""
    ssh.known.write_bytes(line)
    assert "has no host key" in ssh.refusal(known_hosts=file)


def test_a_host_key_is_checked_unless_ssh_is_told_not_to(ssh):
    ssh.known.write_bytes(b"127.0.0.1 " + OTHER.export_public_key())
    assert ssh.refusal(LIMA) == ssh.refusal("NoHostAuthenticationForLocalhost yes") == ""
    assert "ssh-keygen -R 127.0.0.1;" in ssh.refusal("StrictHostKeyChecking no")
    assert "is not the one in" in ssh.refusal(LIMA, known_hosts=ssh.known)
    assert "keeps no host key" in ssh.refusal("UserKnownHostsFile /dev/null")


@pytest.mark.parametrize("hops", ["slow@bastion", "outer,slow@inner"])
def test_a_jump_host_may_wait_for_a_touch(ssh, reports, hops):
    assert ssh.refusal(f"ProxyJump {hops}") == ""


def test_a_jump_host_that_refuses_is_named(ssh):
    assert "its jump host locked@bastion failed: Permission denied" in ssh.refusal("ProxyJump locked@bastion")
    assert ssh.refusal(f"ProxyJump vm\nHost vm\n{LIMA}") == ""


def test_a_slow_proxy_command_is_waited_for(ssh, reports):
    (ssh.home / "proxy.py").write_text(PROXY)
    assert ssh.refusal(f"ProxyCommand {sys.executable} {ssh.home}/proxy.py %p") == ""


@pytest.mark.parametrize("text", [b"Hi", b"\n", b"7\n", b"\xff\n"])
def test_a_greeting_is_passed_over_and_a_late_text_is_quoted(ssh, text):
    ssh.text_for_root = text
    assert ssh.refusal() == ""
    ssh.late_text = text
    assert f"prints a text of its own: {text.decode(errors='replace').strip()!r}" in ssh.refusal()


@pytest.mark.parametrize("text", [b"", b"Welcome\n"])
def test_a_mark_may_come_in_pieces_and_is_asked_for_only_after_a_greeting(text):
    greeting, mark = Greeting(), f"{MARK}\n".encode()
    first = GreetingFilter(greeting, "ls")
    assert b"".join(first.output_in(bytes([byte])) for byte in text + mark + b"a" + mark) == b"a" + mark
    assert GreetingFilter(greeting, "ls").command == (first.command if text else "ls")


@pytest.mark.parametrize("ends_before_input", [False, True])
def test_a_login_that_names_another_user_gets_that_line_of_the_spec(ssh, monkeypatch, ends_before_input):
    async def start_and_await_end(remote, command, start=Remote.start):
        process = await start(remote, command)
        await process.wait_closed()
        return process

    if ends_before_input:
        monkeypatch.setattr(Remote, "start", start_and_await_end)
    ssh.text_for_root = CLOUD_INIT
    assert ssh.refusal().endswith('try: user = "admin" in [ssh]')


def test_a_trial_takes_the_user_of_the_alias_where_the_specs_user_is_refused(ssh):
    assert ssh.trial_access() == Access("root")
    assert ssh.trial_access(port=ssh.port, sshd_ports=(2222,)) == Access("root")
    ssh.text_for_root = CLOUD_INIT
    assert ssh.trial_access() == Access("ada")
    with pytest.raises(UserError, match="login as locked was refused"):
        ssh.trial_access("locked")


def test_a_trial_keeps_the_port_of_its_login_open(ssh):
    ssh.client = b"198.51.100.7 40000 2222"
    assert ssh.trial_access().open_ports == (2222,)


def test_a_port_that_sshd_does_not_have_yet_gets_the_way_there(ssh):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        assert f"first apply port = [22, {port}] in [ssh]" in ssh.refusal(port=port)
