"""claim ADDRESS [--only-read]: asks Hetzner or DigitalOcean to send the address's packets to this server.

Prints `here` if they come here already, and `moving` once the provider has accepted the request.
"""

from __future__ import annotations

import json
import os
import sys
import urllib.error
import urllib.parse
import urllib.request
from abc import ABC, abstractmethod
from ipaddress import ip_address, ip_network
from typing import Any

from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.programs.keepalived.mover_settings import HERE, MOVING, ONLY_READ, READABLE, Settings

SECONDS = 3
# Hetzner: another action on the address has not ended.
LOCKED = 423


def main() -> None:
    settings: Settings = read_settings(beside_launcher("settings.json"))
    with open(os.path.join(os.environ["CREDENTIALS_DIRECTORY"], "token")) as file:
        provider = PROVIDERS[settings["provider"]](settings["api"], settings["metadata"], file.read().strip())
    try:
        print(provider.claim(sys.argv[1], only_read=ONLY_READ in sys.argv))
    except urllib.error.HTTPError as error:
        sys.exit(f"{urllib.parse.urlsplit(error.url).hostname} answers {error.code}: {reason(error)}")
    except (OSError, LookupError, ValueError) as error:
        sys.exit(f"{settings['provider']}: {getattr(error, 'reason', error)}")


class Provider(ABC):
    def __init__(self, api: str, metadata: str, token: str) -> None:
        self.api, self.metadata, self.token = api, metadata, token

    @abstractmethod
    def claim(self, address: str, *, only_read: bool) -> str:
        """Asks for the address, and returns HERE or MOVING. With `only_read`, looks it up and returns READABLE."""

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Sends a request to the provider's API, and returns its JSON answer."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        # Cloudflare, which is in front of some providers, refuses Python's own name.
        headers["User-Agent"] = "colonnade"
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(f"{self.api}{path}", data, headers, method=method)
        with urllib.request.urlopen(request, timeout=SECONDS) as answer:
            return json.load(answer)

    def own_id(self, path: str) -> int:
        """Returns the provider's number for this server, from the metadata service."""
        with urllib.request.urlopen(f"{self.metadata}{path}", timeout=SECONDS) as answer:
            return int(answer.read())


class Hetzner(Provider):
    """Hetzner's API for floating IPs: https://docs.hetzner.cloud/reference/cloud#floating-ips"""

    def claim(self, address: str, *, only_read: bool) -> str:
        """Assigns the floating IP to this server, and returns HERE or MOVING. With `only_read`, it only looks it up."""
        server = self.own_id("/hetzner/v1/metadata/instance-id")
        floating = self.floating_ip(address)
        if only_read:
            return READABLE
        if floating["server"] == server:
            return HERE
        try:
            self.call("POST", f"/floating_ips/{floating['id']}/actions/assign", {"server": server})
        except urllib.error.HTTPError as error:
            if error.code != LOCKED:
                raise
        return MOVING

    def floating_ip(self, address: str) -> Any:
        """Returns the floating IP that has the address. A floating IP of IPv6 is a /64."""
        page: int | None = 1
        while page:
            answer = self.call("GET", f"/floating_ips?per_page=50&page={page}")
            for floating in answer["floating_ips"]:
                if ip_address(address) in ip_network(floating["ip"], strict=False):
                    return floating
            page = answer["meta"]["pagination"]["next_page"]
        raise ValueError(f"the project of the token has no floating IP {address}")


class DigitalOcean(Provider):
    """DigitalOcean's API for reserved IPs: https://docs.digitalocean.com/reference/api/reference/reserved-ips/"""

    def claim(self, address: str, *, only_read: bool) -> str:
        """Assigns the reserved IP to this droplet, and returns HERE or MOVING.

        With `only_read`, it only looks it up.
        """
        droplet = self.own_id("/metadata/v1/id")
        reserved = self.call("GET", f"/v2/reserved_ips/{address}")["reserved_ip"]
        if only_read:
            return READABLE
        if (reserved["droplet"] or {}).get("id") == droplet:
            return HERE
        # While it moves, nothing else may be asked of it.
        if not reserved.get("locked"):
            self.call("POST", f"/v2/reserved_ips/{address}/actions", {"type": "assign", "droplet_id": droplet})
        return MOVING


PROVIDERS = {"hetzner": Hetzner, "digitalocean": DigitalOcean}


def reason(error: urllib.error.HTTPError) -> str:
    """Returns the provider's `message`, which Hetzner puts inside `error`."""
    try:
        answer = json.load(error)
        return str(answer.get("error", answer)["message"])
    except (ValueError, LookupError, AttributeError, TypeError, OSError):
        return str(error.reason)
