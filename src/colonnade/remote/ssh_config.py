"""The user's ssh_config as OpenSSH reads it, for the many valid files that asyncssh refuses."""

from __future__ import annotations

import re
import shlex
import subprocess
from pathlib import Path

CONFIG = Path("~/.ssh/config")
# What decides where a login goes and with what. asyncssh keeps its own choice of algorithms.
PLAIN = ("hostname", "port", "user", "hostkeyalias", "addressfamily", "bindaddress", "identitiesonly", "proxyjump")
FILES = ("identityfile", "certificatefile", "userknownhostsfile")


def resolved_config(host: str, user: str) -> str | None:
    """A file for this host and its jump hosts, without what asyncssh stumbles over. None if ssh refuses it too."""
    sections: dict[str, str] = {}
    hosts: list[tuple[str, tuple[str, ...]]] = [(host, ("-l", user))]
    for name, options in hosts:
        if name in sections:
            continue
        if (settings := _settings(name, options)) is None:
            return None
        sections[name] = "".join(f"{line}\n" for line in (f"Host {name}", *_lines(settings)))
        jumps = dict(settings).get("proxyjump", "")
        hosts += [(re.sub(r"^.*@|:\d+$", "", jump), ()) for jump in jumps.split(",") if jump]
    return "".join(sections.values())


def names_agent_by_variable() -> bool:
    """asyncssh takes this word for the path of a socket, and reports a refused login."""
    try:
        text = CONFIG.expanduser().read_text(errors="replace")
    except OSError:
        return False
    return bool(re.search(r'(?im)^\s*IdentityAgent[\s="]+\$?SSH_AUTH_SOCK', text))


def _settings(host: str, options: tuple[str, ...]) -> list[tuple[str, str]] | None:
    command = ("ssh", "-G", "-F", str(CONFIG.expanduser()), *options, "--", host)
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return [(key, value) for key, _, value in (line.partition(" ") for line in done.stdout.splitlines())]


def _lines(settings: list[tuple[str, str]]) -> list[str]:
    # A public key names one of the agent's. Without IdentitiesOnly all of those are offered anyway.
    takes_public = ("identitiesonly", "yes") in settings
    lines = []
    for key, value in settings:
        if key == "proxycommand":
            lines.append(f"{key} {value}")
        elif key in PLAIN or (key == "identityagent" and "SSH_AUTH_SOCK" not in value):
            lines.append(f"{key} {shlex.quote(value)}")
        elif key in FILES and (key != "identityfile" or takes_public or not value.endswith(".pub")):
            # ssh passes over files that are missing.
            paths = value.split() if key == "userknownhostsfile" else [value]
            if present := [path for path in paths if "%" in path or Path(path).expanduser().is_file()]:
                lines.append(f"{key} {shlex.join(present)}")
    return lines
