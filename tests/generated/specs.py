"""Valid specs, generated from the schema: one to thirty servers, one to three apps, and any of the keys.

The generator does not know which keys go together. It states many keys, and removes those that `check` refuses.
"""

from __future__ import annotations

import json
import re
import tomllib
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from random import Random

import tomlkit

from colonnade.design import design
from colonnade.errors import UserError
from colonnade.spec import Loaded, load
from colonnade.spec.tables.lookup import bare_schema, find, forms
from tests.generated.values import WORDS, Chooser, stated_keys
from tests.sites import FACTS, VAULT

SERVER_COUNTS = (1, 3, 3, 4, 5, 10, 30)
STARTS = ("asgi", "wsgi", "command", "dockerfile", "image")
REFUSED_KEY = re.compile(r"^ *colonnade\.toml:\d+:\d+: ((?:[\w-]+|\"[^\"]*\")(?:\.(?:[\w-]+|\"[^\"]*\"))*): ", re.M)
STANDBY = 'name = "standby"\npartner = "production"\n[servers]\ninherit = false\nall.s1 = "198.51.100.7"\n'
PEM = VAULT.ca_cert
FILES = {
    "Dockerfile": 'FROM scratch\nCMD ["serve"]\n',
    "maintenance.html": "<p>Back soon</p>\n",
    "corp-root.pem": PEM,
    "wildcard.pem": PEM,
    "bin/juicefs": "\x7fELF",
}
"""The files that the examples in the schema name."""
SECRETS = {"SLACK_URL": "https://hooks.example.com/secret", "WILDCARD_KEY": VAULT.ca_key}
"""The secrets in these examples that cannot be any text."""


@dataclass(frozen=True)
class Generated:
    spec: dict
    loaded: Loaded

    @cached_property
    def features(self):
        """The paths of the keys that the spec has."""
        partner = ["partner"] if self.loaded.partner else []
        return frozenset([*(path for path, _ in stated_keys(bare_schema(), self.spec)), *partner])

    @cached_property
    def design(self):
        """The design for new servers."""
        return self.design_for({server.name: FACTS for server in self.loaded.site.servers})

    def design_for(self, facts):
        secrets = sorted(set(re.findall(r"\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b", str(self.spec))))
        vault = replace(VAULT, values=tuple((name, _secret(name)) for name in (*secrets, "BACKUP_PASSPHRASE")))
        return design(self.loaded.site, vault, facts)

    def __str__(self):
        return tomlkit.dumps(self.spec)


def generate(random: Random, folder: Path, server_counts=SERVER_COUNTS, densities=(0.1, 0.5, 0.9)) -> Generated:
    """Return a spec that loads. Its file is in the folder."""
    chooser = Chooser(random, density=random.choice(densities))
    spec = chooser.table(bare_schema(), "", leave_out=("servers", "apps", "lab", "partner"))
    spec["servers"] = _servers(chooser, random.choice(server_counts))
    spec["apps"] = {name: _app(chooser) for name in random.sample(WORDS, random.randint(1, 3))}
    for number, app in enumerate(list(spec["apps"].values())[1:], 2):
        app["host"] = f"app{number}.example.com"
    _place(chooser, spec)
    if random.random() < chooser.density:
        spec["lab"] = {"suites": {"s1": "trixie"}}
    generated = _made_valid(spec, folder, random)
    return _with_standby(generated, folder) if random.random() < chooser.density else generated


def _with_standby(generated, folder):
    """Return the spec with a standby of one server beside it, if its keys allow that."""
    overlay = folder / "colonnade.standby.toml"
    overlay.write_text(STANDBY)
    try:
        return loaded_from(generated.spec, folder)
    except UserError:
        overlay.unlink()
        return generated


def is_refused_for_a_name(generated):
    """Return whether an app, process or job has the name of one of colonnade's own units. `check` refuses that."""
    try:
        return not generated.design
    except UserError as error:
        units = [f"/etc/systemd/system/colonnade-{app.name}" for app in generated.loaded.site.apps]
        assert any(unit in error.problem for unit in units), f"{error}\n\n{generated}"
        return True


def _made_valid(spec, folder, random) -> Generated:
    """Return the spec without the keys that `check` refuses."""
    while True:
        try:
            return loaded_from(spec, folder)
        except UserError as error:
            removed = [_remove(spec, _keys(path), random) for path in dict.fromkeys(REFUSED_KEY.findall(str(error)))]
            assert any(removed), f"{error}\n\n{tomlkit.dumps(spec)}"


def loaded_from(spec, folder) -> Generated:
    for name, text in FILES.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    (folder / "colonnade.toml").write_text("".join(f"{key} = {_inline(value)}\n" for key, value in spec.items()))
    return Generated(spec, load(folder / "colonnade.toml"))


def _secret(name):
    return SECRETS.get(name, f"value-of-{name}")


def _inline(value):
    """Return the value as TOML. tomlkit would take longer than all else."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{json.dumps(key)} = {_inline(inner)}" for key, inner in value.items()) + "}"
    return json.dumps(value)


def _app(chooser):
    """Return an app that one key starts. Its other keys may contradict each other."""
    (form,) = forms(find(("apps", "web")))
    start = chooser.random.choice(STARTS)
    app = chooser.table(form, "apps.*", leave_out=(*STARTS, "disk", "servers"))
    return {**app, start: chooser.value(form["properties"][start], f"apps.*.{start}")}


def _place(chooser, spec):
    """Give `servers` names that the site has, dedicate an app server, and give the last of several apps a disk."""
    random, roles = chooser.random, spec["servers"]
    servers = roles.get("app") or roles["all"]
    for app in spec["apps"].values():
        for program in (*app.get("processes", {}).values(), *app.get("jobs", {}).values()):
            if isinstance(program, dict) and "servers" in program:
                program["servers"] = random.sample(list(servers), random.randint(1, len(servers)))
    if len(servers) > 1 and random.random() < chooser.density:
        list(servers.values())[-1]["dedicated"] = True
    if len(spec["apps"]) > 1 and random.random() < chooser.density:
        disk = chooser.value(find(("apps", "web", "disk")), "apps.*.disk")
        list(spec["apps"].values())[-1].update(disk=disk, private=True, servers=[random.choice(list(servers))])


def _servers(chooser, count):
    """Return the table `[servers]`: all roles on each server, or each role on some of them."""
    random = chooser.random
    (form,) = forms(bare_schema()["$defs"]["ServerTable"])
    has_public = random.random() < 0.5
    servers, chosen_here = {}, ("address", "public", "ssh", "zone", "backup", "dedicated", "memory")
    for number in range(1, count + 1):
        server = chooser.table(form, "servers.*", leave_out=chosen_here)
        server["address"] = f"10.0.0.{number}" if has_public else f"203.0.113.{100 + number}"
        optional = {"ssh": f"host{number}", "zone": f"zone{number % 3}", "backup": number > 2, "memory": "3G"}
        server |= {key: value for key, value in optional.items() if random.random() < chooser.density}
        servers[f"s{number}"] = server
    names = list(servers)
    if count == 1 or (count <= 5 and random.random() < 0.5):
        roles = {"all": names}
    else:
        roles = {role: random.sample(names, random.randint(1, min(count, 5))) for role in ("lb", "web", "db")}
        roles["lb"] = list(dict.fromkeys(["s1", *roles["lb"]]))
        for role in ("etcd", "cache", "monitor"):
            if random.random() < chooser.density:
                roles[role] = random.sample(names, 3)
        idle = [name for name in names if not any(name in members for members in roles.values())]
        roles["app"] = list(dict.fromkeys([*idle, random.choice(names)]))
    for name in roles.get("lb", names) if has_public else ():
        servers[name]["public"] = f"203.0.113.{100 + int(name[1:])}"
    # A role either defines its servers or lists their names.
    return {role: {name: dict(servers[name]) for name in members} for role, members in roles.items()}


def _keys(path):
    table, keys = tomllib.loads(f"{path} = 0"), []
    while isinstance(table, dict):
        ((key, table),) = table.items()
        keys.append(key)
    return keys


def _remove(table, keys, random):
    """Remove the refused key, or one key of a refused table. Return whether anything was removed."""
    first, *below = keys
    if first not in table:
        return False
    inner = table[first]
    if not (isinstance(inner, dict) and inner):
        del table[first]
    elif not (below and _remove(inner, below, random)):
        del inner[random.choice(list(inner))]
    return True
