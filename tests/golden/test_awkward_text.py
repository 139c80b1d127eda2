"""Awkward text in every string key of the spec is refused, or the daemons accept the files that are made of it.

COLONNADE_TEST_SEED tries other texts, and COLONNADE_TEST_TEXTS more of them for each key.
"""

from __future__ import annotations

import json
import os
import random
import shutil
import subprocess
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from colonnade.apply.plan import make_plan
from colonnade.errors import UserError
from colonnade.lab.host import environment
from colonnade.model.site import Site
from colonnade.onhost.steps.apply import carry_out
from colonnade.remote.agent import COMMAND, payload
from colonnade.spec import load
from colonnade.spec.checks.images import OF_BUILD, OF_IMAGE
from colonnade.spec.tables.lookup import Node, bare_schema, example, forms
from tests.apply.machine import Machine
from tests.golden.test_accepted import BEFORE, CONTAINER, root  # noqa: F401
from tests.sites import GOLDEN, VAULT, design_of

SEED, TEXTS = os.environ.get("COLONNADE_TEST_SEED", "1"), int(os.environ.get("COLONNADE_TEST_TEXTS", "2"))
PIECES = (
    *" \t\n\r\"'`\\#;$%&|<>(){}[]*?!~=:,@+^/._-0\u00e9\u00a0\u2028",
    *("%z", "%(", "${", "$x", "{{", "{{ x }}", ": ", " #", "..", "--", "\n}\n", "9" * 5, "9" * 20, "a" * 70, "a" * 300),
)
ADDRESS = "203.0.113.11"
BASE = f"""
name = "shop"
domain = "shop.example.com"
vip = "203.0.113.20"
servers.all = {{ a.address = "{ADDRESS}", b.address = "203.0.113.12", c.address = "203.0.113.13" }}
apps.web = {{ path = ".", command = "serve", static = "static" }}
"""
NETWORKS = '["198.51.100.0/24"]'
IMAGE = 'apps.web = { dockerfile = "Dockerfile" }'
BUCKET = 'access_key = "S3_ID", secret_key = "S3_KEY", ca = "ca.pem"'
SMTP = 'smtp = { host = "mail.example.com:587", sender = "a@example.com", user = "a", password = "SMTP" }'
ACME = 'from = "https://ca.example.com/acme", email = "a@example.com", ca = "ca.pem"'
DEPLOY_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDWy75WSHE8Fty2eEOyCnFRqBLThWzsKZOQZTbv7ns2T ci"
SECRETS_KEY = "age1rqwg3yz5tpe3pgurywtrg9f7n8kz8h7j667dg8v2m34crzg2zyzqvw5ae9"
CONTEXTS = {
    "access": f'access.web = {{ allow = {NETWORKS}, users.web = "PASSWORD" }}',
    "alerts": f'alerts = {{ email = "ops@example.com", {SMTP} }}',
    "apps.web.asgi": "apps.web.command = false",
    "apps.web.wsgi": "apps.web.command = false",
    **{f"apps.web.{key}": IMAGE for key in (*OF_BUILD, *OF_IMAGE)},
    "apps.web.database": 'apps.web.database = { extensions = ["vector"], locale = "en-US" }',
    "apps.web.database.readers": f'apps.web.database.readers.web.ssh_key = "{DEPLOY_KEY}"',
    "apps.web.deploy_keys": f'apps.web.deploy_keys = ["{DEPLOY_KEY}"]',
    "apps.web.developers": f'apps.web.developers.web = "{DEPLOY_KEY}"',
    "apps.web.long_requests": "apps.web.limit_requests = true",
    "apps.web.processes.web.health": 'apps.web.processes.web.command = "work"',
    "apps.web.processes.web.servers": 'apps.web.processes.web.command = "work"',
    "apps.web.drill": 'apps.web.drill = { write = "/new", body = "{\\"key\\": \\"{key}\\"}" }',
    "apps.web.jobs": 'apps.web.jobs.web = { command = "tidy", at = "Mon..Fri *-*-1/2 03:00 Europe/Berlin" }',
    "apps.web.uploads": f'apps.web.uploads = {{ path = "media", bucket = "https://s3.example.com/b", {BUCKET} }}',
    "apps.web.uploads.public": 'apps.web.uploads.url = "/media/"',
    "backups": f'backups = {{ bucket = "shop-backups", {BUCKET} }}',
    "balance": f'ssh.allow = {NETWORKS}\nbalance = {{ front = {NETWORKS}, trusted = {NETWORKS}, client = "X-IP" }}',
    "certificates": f'certificates = {{ {ACME}, eab = {{ id = "kid", key = "EAB" }} }}',
    "certificates.dns": 'certificates.dns = { provider = "cloudflare", secrets.auth_token = "DNS" }',
    "dashboard": 'dashboard = { host = "status.example.com", users.web = "PASSWORD" }',
    "firewall": 'firewall = { egress = ["587/tcp"], hosts = ["198.51.100.0/24"] }',
    "forward.metrics": 'forward.metrics = { url = "https://metrics.example.com/write", ca = "ca.pem" }',
    "forward.metrics.user": 'forward.metrics.password = "PASSWORD"',
    "forward.metrics.password": 'forward.metrics.user = "shop"',
    "mover": 'mover = { provider = "hetzner", token = "TOKEN", api = "https://api.example.com" }',
    "operators": f'operators.web = {{ ssh_key = "{DEPLOY_KEY}", secrets_key = "{SECRETS_KEY}" }}',
    "postgres.settings": 'postgres.settings.log_line_prefix = "%m"',
    "rate_limits": "rate_limits.web.requests = 10",
    "redirects": 'redirects.web = "https://example.org/a"',
    "ssh": 'ssh = { allow = ["198.51.100.0/24"], via = "lb" }',
}
"""What the keys of a table need beside them, and ordinary values where the schema has none. false removes a key."""
NAMES = {"servers": "a", "postgres": "log_line_prefix", "certificates": "auth_token"}
"""In tables whose keys the user names; `web` in all others."""
UNREACHED = ("servers.", "certificates.files.", "certificates.dns.options", "apps.web.uploads.juicefs", "partner")
"""Keys that may refuse their ordinary value here: other roles beside `all`, and files that are not there."""
WITHOUT_DAEMON = ("forward.logs", "apps.web.disk", "apps.web.servers")
"""The image has no rsyslog, and its container cannot make the disk that the other two keys need."""
Keys = tuple[str | int, ...]
Step = dict[str, Any]
RUN = f"""for case in /payloads/*.in; do
    case=${{case%.in}}
    {COMMAND} <"$case.in" >"$case.answers"
    xargs -r -d '\\n' systemd-analyze verify --man=no --recursive-errors=no <"$case.units" >"$case.verify" 2>&1
done; true"""


def string_keys(node: Node, keys: Keys = ()) -> Iterator[tuple[Keys, object]]:
    """With the schema's example."""
    for form in forms(node):
        for name, child in form.get("properties", {}).items():
            yield from string_keys(child, (*keys, name))
        for child in (*form.get("patternProperties", {}).values(), form.get("additionalProperties")):
            if isinstance(child, dict):
                yield from string_keys(child, (*keys, NAMES.get(str(keys[0]), "web")))
        if "items" in form:
            for inner, _ in string_keys(form["items"], (*keys, 0)):
                sample = example(node)
                yield inner, sample[0] if sample and isinstance(sample, list) else sample
        if form.get("type") == "string" and not form.keys() & {"enum", "const"}:
            yield keys, example(node)


def merged(base: dict[str, Any], other: dict[str, Any]) -> dict[str, Any]:
    both = {key: merged(base[key], other[key]) for key in base if type(base[key]) is type(other.get(key)) is dict}
    return {key: value for key, value in (base | other | both).items() if value is not False}


def nested(keys: Keys, value: str) -> Any:
    if not keys:
        return value
    return [value] if keys[0] == 0 else {keys[0]: nested(keys[1:], value)}


def as_toml(value: Any) -> str:
    if isinstance(value, dict):
        return f"{{ {', '.join(f'{as_toml(key)} = {as_toml(item)}' for key, item in value.items())} }}"
    return json.dumps(value)


def site_of(folder: Path, spec: dict[str, Any]) -> Site | None:
    """None where the spec is refused."""
    (folder / "colonnade.toml").write_text("".join(f"{key} = {as_toml(value)}\n" for key, value in spec.items()))
    with suppress(UserError):
        return load(folder / "colonnade.toml").site
    return None


def steps_of(folder: Path, spec: dict[str, Any]) -> list[Step]:
    """Of the first apply, those that need no daemon to run; none where `check` refuses the design."""
    site = site_of(folder, spec)
    assert site
    with suppress(UserError):
        # `check` refuses a secret without a value.
        slack = spec.get("alerts", {}).get("slack", "UNUSED")
        vault = replace(VAULT, values=(*VAULT.values, (slack, "https://hooks.example.com/a")))
        plan = make_plan(design_of(site, vault), {"a": Machine().actual()})
        return [dict(change.step) for change in plan.changes if change.step["op"] in ("user", "directory", "files")]
    return []


def ordinary_values(folder: Path) -> Iterator[tuple[str, Keys, dict[str, Any], str | None]]:
    """Yields each key's name and path, a spec with what the key needs, and a value that this spec accepts."""
    for keys, sample in string_keys(bare_schema()):
        name, spec = ".".join(map(str, keys)), tomllib.loads(BASE)
        if name.startswith(WITHOUT_DAEMON):
            continue
        for context in (text for prefix, text in CONTEXTS.items() if name.startswith(prefix)):
            spec = merged(spec, tomllib.loads(context))
        stated: Any = spec
        for key in keys:
            stated = stated.get(key) if isinstance(stated, dict) else stated[0] if isinstance(stated, list) else stated
        candidates = (text for text in (stated, sample, "a", "/a", "1G") if isinstance(text, str) and text)
        ordinary = next((text for text in candidates if site_of(folder, merged(spec, nested(keys, text)))), None)
        yield name, keys, spec, ordinary


def cases(folder: Path) -> Iterator[tuple[str, list[Step]]]:
    """One piece after the other goes into an ordinary value, and stays there if the spec still loads."""
    yield "the base", steps_of(folder, tomllib.loads(BASE))
    for name, keys, spec, ordinary in ordinary_values(folder):
        chance = random.Random(f"{SEED} {name}")
        for _ in range(TEXTS if ordinary else 0):
            text = str(ordinary)
            for piece in chance.sample(PIECES, len(PIECES) // 2):
                position = chance.choice((0, len(text), chance.randint(0, len(text))))
                longer = f"{text[:position]}{piece}{text[position:]}"
                text = longer if site_of(folder, merged(spec, nested(keys, longer))) else text
            if steps := steps_of(folder, merged(spec, nested(keys, text))):
                yield f"{name} = {text!r}", steps


@pytest.fixture
def project(tmp_path: Path) -> Path:
    folder = tmp_path / "project"
    (folder / "static").mkdir(parents=True)
    for name in ("Dockerfile", "maintenance.html"):
        (folder / name).write_text("FROM scratch\n")
    shutil.copy(GOLDEN / "test-only-ca.pem", folder / "ca.pem")
    return folder


def test_every_key_has_an_ordinary_value(project: Path) -> None:
    refused = [name for name, _, _, ordinary in ordinary_values(project) if not ordinary]
    assert [name for name in refused if not name.startswith(UNREACHED)] == [], "add what these keys need to CONTEXTS"


@pytest.mark.lab
@pytest.mark.timeout(1200)
def test_what_check_accepts_the_daemons_accept(root: Path, project: Path, tmp_path: Path) -> None:  # noqa: F811
    payloads = tmp_path / "payloads"
    payloads.mkdir()
    names, present = list[str](), dict[str, Step]()
    for name, steps in cases(project):
        changed = list(changes(steps, present))
        paths = (file["path"] for step in changed for file in step.get("files", ()))
        units = (path.replace("@.", "@1.") for path in paths if path.endswith((".service", ".timer", ".socket")))
        (payloads / f"{len(names):04}.in").write_bytes(payload(carry_out, changed))
        (payloads / f"{len(names):04}.units").write_text("".join(f"{unit}\n" for unit in units))
        names.append(name)
    script = f"{BEFORE.format(address=ADDRESS)} && {RUN}"
    command = [*CONTAINER, f"--directory={root}", f"--bind={payloads}:/payloads", "/bin/sh", "-c", script]
    subprocess.run(command, stdin=subprocess.DEVNULL, env=environment(), check=True)
    failures = [f"{name}: {line}" for rank, name in enumerate(names) for line in complaints(payloads / f"{rank:04}")]
    assert not failures, "\n".join(failures)


def changes(steps: list[Step], present: dict[str, Step]) -> Iterator[Step]:
    """What differs from the case before, since a check takes a tenth of a second. Updates `present`."""
    for step in steps:
        if files := [file for file in step.get("files", ()) if present.get(file["path"]) != file]:
            present |= {file["path"]: file for file in files}
            yield {**step, "files": files}
        elif step["op"] != "files" and str(step) not in present:
            present[str(step)] = step
            yield step


def complaints(case: Path) -> Iterator[str]:
    """Programs of a release, and those that `apply` downloads, are not in the container."""
    answers = map(json.loads, case.with_suffix(".answers").read_text().splitlines())
    yield from (str(answer) for answer in answers if not answer["ok"])
    lines = case.with_suffix(".verify").read_text().splitlines()
    yield from (line for line in lines if "is not executable: No such file" not in line)
