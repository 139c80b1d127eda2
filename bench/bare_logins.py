"""The least that any command has to do: log in to each server, and start Python there. Arguments: STATE ADDRESS…"""

from __future__ import annotations

import asyncio
import sys

from colonnade.remote.ssh_library import asyncssh


async def log_in(state: str, address: str) -> None:
    options = {"client_keys": [f"{state}/id_ed25519"], "known_hosts": f"{state}/known_hosts", "agent_path": None}
    async with asyncssh.connect(address, username="root", config=None, **options) as connection:
        await connection.run("/usr/bin/python3 -I -S -c 'import json, hashlib, subprocess'", check=True)


async def main(state: str, *addresses: str) -> None:
    await asyncio.gather(*(log_in(state, address) for address in addresses))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
