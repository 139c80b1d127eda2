"""claim ADDRESS [--only-read]: asks AWS to send the packets of an elastic IP to this instance.

Prints `here` if they come here already, and `moving` once AWS has accepted the request. The rights are those of the
instance's role.
"""

from __future__ import annotations

import json
import socket
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Mapping
from http import HTTPStatus
from typing import Any, Protocol
from xml.etree import ElementTree

from colonnade.onhost.lib.aws import Access, Request, sign
from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.own_files import beside_launcher, read_settings
from colonnade.onhost.programs.keepalived.mover_settings import HERE, MOVING, ONLY_READ, READABLE, Settings

SECONDS = 3
VERSION = "2016-11-15"
FORM = "application/x-www-form-urlencoded"


def main() -> None:
    settings: Settings = read_settings(beside_launcher("settings.json"))
    try:
        print(claim(sys.argv[1], settings, only_read=ONLY_READ in sys.argv))
    except urllib.error.HTTPError as error:
        sys.exit(f"{urllib.parse.urlsplit(error.url).hostname} answers {error.code}: {reason(error)}")
    except (OSError, LookupError, ValueError, ElementTree.ParseError) as error:
        sys.exit(f"aws: {getattr(error, 'reason', error)}")


def claim(address: str, settings: Settings, *, only_read: bool) -> str:
    """Associates the elastic IP with this instance, and returns the outcome. With `only_read`, it only looks it up."""
    instance = Metadata(settings["metadata"])
    number = list(settings["addresses"]).index(address)
    card, private = interface(instance, settings["listen"], number, settings["has_public"])
    if not only_read:
        ensure_address(private, settings["listen"])
    region = instance.get("placement/region")
    api = settings["api"] or f"https://ec2.{region}.amazonaws.com"
    role = role_of(instance)
    credentials = json.loads(instance.get(f"iam/security-credentials/{role}"))
    elastic = call(api, region, credentials, {"Action": "DescribeAddresses", "PublicIp.1": address})
    if only_read:
        return READABLE
    if (elastic.get("networkInterfaceId"), elastic.get("privateIpAddress")) == (card, private):
        return HERE
    target = {"NetworkInterfaceId": card, "PrivateIpAddress": private, "AllowReassociation": "true"}
    call(api, region, credentials, {"Action": "AssociateAddress", "AllocationId": elastic["allocationId"], **target})
    return MOVING


class Instance(Protocol):
    def get(self, path: str) -> str: ...


class Metadata:
    """Version 2 of the instance metadata service."""

    def __init__(self, url: str) -> None:
        self.url = url
        headers = {"X-aws-ec2-metadata-token-ttl-seconds": "60"}
        request = urllib.request.Request(f"{url}/latest/api/token", headers=headers, method="PUT")
        self.headers = {"X-aws-ec2-metadata-token": urllib.request.urlopen(request, timeout=SECONDS).read().decode()}

    def get(self, path: str) -> str:
        """Returns the instance's metadata at this path."""
        request = urllib.request.Request(f"{self.url}/latest/meta-data/{path}", headers=self.headers)
        with urllib.request.urlopen(request, timeout=SECONDS) as answer:
            return str(answer.read().decode())


def role_of(instance: Instance) -> str:
    """Returns the name of the instance's IAM role. Raises ValueError if it has none."""
    try:
        return instance.get("iam/security-credentials/").splitlines()[0]
    except urllib.error.HTTPError as error:
        if error.code != HTTPStatus.NOT_FOUND:
            raise
        raise ValueError("this instance has no instance profile") from error


def interface(instance: Instance, primary: str, number: int, has_public: bool) -> tuple[str, str]:
    """Returns the network interface that has `primary`, and its private address for the elastic IP of that number.

    An elastic IP replaces the public address of its private address. So `primary` is used only if it has none.
    """
    for mac in instance.get("network/interfaces/macs/").split():
        folder = f"network/interfaces/macs/{mac.rstrip('/')}"
        addresses = instance.get(f"{folder}/local-ipv4s").split()
        if primary in addresses:
            free = [address for address in addresses if address != primary] + ([] if has_public else [primary])
            if number >= len(free):
                raise ValueError(f"the interface with {primary} needs a secondary private address for each vip")
            return instance.get(f"{folder}/interface-id"), free[number]
    raise ValueError(f"no network interface of this instance has {primary}")


def ensure_address(private: str, primary: str) -> None:
    """Adds the secondary address to the interface, since not every image does."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as test:
        try:
            test.bind((private, 0))
        except OSError:
            card = json.loads(output_of("ip", "-j", "address", "show", "to", primary))[0]["ifname"]
            output_of("ip", "address", "replace", f"{private}/32", "dev", card)


def call(api: str, region: str, credentials: Mapping[str, str], parameters: Mapping[str, str]) -> dict[str, Any]:
    """Calls EC2, and returns the innermost fields of the answer by name."""
    body = urllib.parse.urlencode({**parameters, "Version": VERSION}).encode()
    headers = signed(urllib.parse.urlsplit(api).netloc, region, credentials, body, time.time())
    request = urllib.request.Request(f"{api}/", body, headers, method="POST")
    with urllib.request.urlopen(request, timeout=SECONDS) as answer:
        tree = ElementTree.fromstring(answer.read())  # noqa: S314  AWS wrote it
    return {element.tag.partition("}")[2]: element.text for element in tree.iter() if not len(element)}


def reason(error: urllib.error.HTTPError) -> str:
    """Returns the message in an error answer of AWS, or else its HTTP reason."""
    try:
        return ElementTree.fromstring(error.read()).findtext(".//Message") or str(error.reason)  # noqa: S314
    except (OSError, ElementTree.ParseError):
        return str(error.reason)


def signed(host: str, region: str, credentials: Mapping[str, str], body: bytes, now: float) -> dict[str, str]:
    """Returns the headers of a request to EC2."""
    access = Access(region=region, access_key=credentials["AccessKeyId"], secret_key=credentials["SecretAccessKey"])
    headers = {"content-type": FORM, "host": host, "x-amz-security-token": credentials["Token"]}
    return sign(Request("POST", "/", "", headers, body), "ec2", access, now)
