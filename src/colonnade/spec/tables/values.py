"""Forms of single values in a spec: names, addresses, networks; and what all its tables have in common."""

from __future__ import annotations

import re
from ipaddress import ip_address
from typing import Annotated, Any

from pydantic import AfterValidator, BeforeValidator, Field

from colonnade.model.option_values import VARIABLE, one_or_more, wrong_value
from colonnade.model.python_versions import CHOICES
from colonnade.model.sizes import SIZE, whole

LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
HOSTNAME = rf"^({LABEL}\.)*[a-z]([a-z0-9-]{{0,61}}[a-z0-9])?$"
HOST = rf"^(\*\.)?{HOSTNAME[1:]}"
NAME = r"^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$"
APP_NAME = r"^[a-z][a-z0-9_]{0,20}$"
CALLABLE = r"^[A-Za-z_][A-Za-z0-9_.]*:[A-Za-z_][A-Za-z0-9_.]*(\(\))?$"
ONE_LINE = r"^[^\x00-\x1f\x7f]+$"
TEXT = r"^[^\x00]*$"
PREFIX = r"^(/|(/[A-Za-z0-9_.~-]+)+)$"
URL_FOLDER = r"^(/[A-Za-z0-9_.~-]+)+/$"
URL_PATH = r"^/[A-Za-z0-9/_.~%?&=+-]*$"
RULE_PATH = r"^/([^/*?#\x00-\x1f\x7f]+/)*[^/*?#\x00-\x1f\x7f]*$"
USER = r"^[A-Za-z0-9._@-]{1,64}$"
FOLDER = r"^[A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*$"
IMAGE_PATH = rf"^/?{FOLDER[1:]}"
BUCKET = r"^https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9.-]+)?$"
PART = r"[0-9*][0-9*,./~-]*"
DAY = r"(Mon|Tue|Wed|Thu|Fri|Sat|Sun)"
CALENDAR = (
    rf"^(minutely|hourly|daily|weekly|monthly|quarterly|yearly"
    rf"|({DAY}((,|\.\.){DAY})* )?({PART} )?{PART}:{PART}(:{PART})?)( (UTC|[A-Z][A-Za-z_]+/[A-Za-z_/]+))?$"
)
OPERATOR = r"^[A-Za-z][A-Za-z0-9_-]{0,31}$"
LOGIN = r"^[a-z_][a-z0-9_-]*$"
EVENTS = r"^[KEg$lshzxetmdnA]+$"
TABLE = r"^([A-Za-z0-9_ -]{1,63}\.)?[A-Za-z0-9_ -]{1,63}$"
EXTENSION = r"^[a-z0-9_-]{1,63}$"
PACKAGE = r"^[a-z0-9][a-z0-9+.-]{0,99}[a-z0-9+]$"
LOCALE = r"^(C|[a-z]{2,3}(-[A-Za-z0-9]{1,8}){0,12})$"

# The beginning is the same for all keys of the type.
PUBLIC_KEY = r"(ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43})( .*)?"

RULES = {
    OPERATOR: 'a name of at most 32 letters, digits, - and _, like "anna"',
    HOSTNAME: 'a host name in lower case, like "shop.example.com"',
    HOST: 'a host name in lower case, like "shop.example.com" or "*.example.com"',
    NAME: "lower-case letters, digits and hyphens, a letter first, at most 32",
    APP_NAME: "lower-case letters, digits and _, a letter first, at most 21",
    VARIABLE: "letters, digits and _, like SECRET_KEY",
    CALLABLE: 'module:name, like "shop.main:app" or "shop.main:create_app()"',
    ONE_LINE: "one line of text",
    TEXT: "text in quotes",
    PREFIX: 'a path without a / at its end, like "/api"',
    URL_PATH: 'a path that begins with /, like "/healthz"',
    URL_FOLDER: 'a path between two /, like "/media/"',
    RULE_PATH: 'a path without * or a query, like "/admin"',
    USER: "letters, digits and . _ @ -, at most 64",
    FOLDER: "a path inside the app's folder",
    IMAGE_PATH: 'a path in the app, like "static" or, in an image, "/app/public"',
    SIZE: 'a size, like "768M" or "10G"',
    BUCKET: 'its address, like "https://BUCKET.s3.eu-central-1.amazonaws.com" or "https://HOST/BUCKET"',
    CALENDAR: 'a point in time as systemd.time(7) has it, like "*-*-* 03:00" or "hourly"',
    LOGIN: 'a user name, like "deploy"',
    EVENTS: 'letters of notify-keyspace-events, like "Ex"',
    TABLE: 'the name of a table without quotes, like "orders" or "sales.orders"',
    EXTENSION: 'the name of an extension, like "vector"',
    PACKAGE: 'the name of a Debian package, like "libmagic1"',
    LOCALE: 'a language with a hyphen before its region, like "en-US"',
}
"""Every pattern here in words."""


def _address(text: str) -> str:
    """Checks that the text is an IP address that other servers can reach, and returns its usual spelling."""
    try:
        address = ip_address(text)
    except ValueError:
        hint = "write a number, like 10.0.0.11 or fd00::11"
        raise wrong_value(f'expected an IP address, got "{text}"', hint) from None
    if address.is_unspecified or address.is_loopback or address.is_multicast or address.is_link_local:
        raise wrong_value(f"{text} cannot be reached from other servers", "give an address by which they reach it")
    return str(address)


def _python_version(value: Any) -> Any:
    """Checks that the value is a supported version of Python, in quotes."""
    if value is None or value in CHOICES:
        return value
    if not isinstance(value, str):
        raise wrong_value("expected a version in quotes", 'write it like "3.12": as a number, 3.10 would be 3.1')
    if (series := value.rpartition(".")[0]) in CHOICES:
        raise wrong_value(f'expected two numbers, got "{value}"', f'write "{series}": a deploy takes its newest build')
    hint = "for another version, run the app from a Dockerfile"
    raise wrong_value(f'expected a version from {CHOICES[0]} to {CHOICES[-1]}, got "{value}"', hint)


DiskSize = Annotated[str, Field(pattern=SIZE), whole("G")]
MemorySize = Annotated[str, Field(pattern=SIZE), whole("M")]
PythonVersion = Annotated[str, BeforeValidator(_python_version), Field(json_schema_extra={"enum": [*CHOICES]})]
Address = Annotated[str, AfterValidator(_address)]
Line = Annotated[str, Field(pattern=ONE_LINE)]
Text = Annotated[str, Field(pattern=TEXT)]
Host = Annotated[str, Field(pattern=HOST, max_length=253)]
Page = Annotated[str, Field(pattern=URL_PATH)]
Variable = Annotated[str, Field(pattern=VARIABLE)]


Addresses = Annotated[
    tuple[Address, ...],
    Field(min_length=1),
    BeforeValidator(one_or_more, json_schema_input_type=str | list[str]),
]


def address_or_table(value: Any) -> Any:
    """Expands a server that is given by its address alone into a table."""
    return {"address": value} if isinstance(value, str) else value


def command_or_table(value: Any) -> Any:
    """Expands a process that is given by its command alone into a table."""
    return {"command": value} if isinstance(value, str) else value


def path_or_table(value: Any) -> Any:
    """Expands a folder that is given by its path alone into a table."""
    return {"path": value} if isinstance(value, str) else value


def names_or_servers(value: Any) -> str:
    """Returns which form a role's value has: a list of names, or a table of servers."""
    return "<names>" if isinstance(value, list | tuple) else "<servers>"


def _without_comment(key: str) -> str:
    """Checks a public key, and removes its comment.

    The error does not repeat the text, which may be the private key.
    """
    if not (match := re.fullmatch(PUBLIC_KEY, key.strip())):
        hint = "make one with ssh-keygen -t ed25519 -N '' -f deploy, and paste the line of deploy.pub"
        raise wrong_value('expected a public key that begins with "ssh-ed25519 "', hint)
    return match[1]


PublicKey = Annotated[str, AfterValidator(_without_comment)]
