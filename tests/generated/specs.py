"""Valid specs, generated from the schema. A spec gets the chosen features, less the keys that `check` refuses."""

from __future__ import annotations

import atexit
import json
import re
import tomllib
from dataclasses import dataclass, replace
from functools import cache, cached_property
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import tomlkit

from colonnade.design import design
from colonnade.errors import UserError
from colonnade.spec import Loaded, load
from colonnade.spec.tables.lookup import bare_schema, find, forms
from tests.generated.features import APPS, FEATURES, ONE_SERVER, STANDBY, STARTS, choose, conflicts, features_of, pairs
from tests.generated.values import Chooser
from tests.sites import FACTS, VAULT

NAMES = ("acorn", "birch_2", "cedar")
"""Of the apps. No file has these words for another reason."""
FRUITLESS_SPECS = 20
"""After so many specs in a row without a new pair of features, the remaining pairs count as out of reach."""
REFUSED_KEY = re.compile(r"^ *colonnade\.toml:\d+:\d+: ((?:[\w-]+|\"[^\"]*\")(?:\.(?:[\w-]+|\"[^\"]*\"))*): ", re.M)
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
        return features_of(self.spec, has_standby=bool(self.loaded.partner))

    def designs(self, facts=FACTS):
        """Yield the site's design for servers with these facts, and then its standby's design."""
        secrets = sorted(set(re.findall(r"\b[A-Z][A-Z0-9]*_[A-Z0-9_]+\b", str(self.spec))))
        vault = replace(VAULT, values=tuple((name, _secret(name)) for name in (*secrets, "BACKUP_PASSPHRASE")))
        for site in (loaded.site for loaded in (self.loaded, self.loaded.partner) if loaded):
            yield design(site, vault, {server.name: facts for server in site.servers})

    def __str__(self):
        return tomlkit.dumps(self.spec)


@cache
def covering_specs() -> list[Generated]:
    """Return few specs that together have every pair of features. Each spec aims at the pairs that are left."""
    random, left, specs, fruitless = Random(0), pairs(FEATURES), [], 0
    while left and fruitless < FRUITLESS_SPECS:
        generated = generate(random, choose(random, random.sample(sorted(left), len(left)), density=0.5))
        new = left & pairs(generated.features)
        left -= new
        specs += [generated] if new else []
        fruitless = 0 if new else fruitless + 1
    return specs


def generate(random: Random, features: frozenset[str], server_counts=(3, 3, 4, 5), names=NAMES) -> Generated:
    """Return a spec that loads. A spec with a second app may have a third, with some keys of the first."""
    chooser = Chooser(random, features)
    spec = chooser.table(bare_schema(), "", leave_out=("servers", "apps", "partner"))
    spec["servers"] = _servers(chooser, 1 if ONE_SERVER in features else random.choice(server_counts))
    if "suites" in spec.get("lab", ()):
        spec["lab"]["suites"] = {"s1": "trixie"}
    labels = [*APPS, *APPS[: random.randint(0, 1)]] if "apps.2" in features else APPS[:1]
    named = zip(random.sample(names, len(names)), labels, strict=False)
    spec["apps"] = {name: _app(random, features, label, name) for name, label in named}
    _place(random, spec)
    return _made_valid(spec, random, has_standby=STANDBY in features)


def _made_valid(spec, random, *, has_standby) -> Generated:
    """Return the spec without the keys that `check` refuses. A standby that it refuses is an error."""
    while True:
        try:
            generated = loaded_from(spec)
            break
        except UserError as error:
            removed = [_remove(spec, _keys(path), random) for path in dict.fromkeys(REFUSED_KEY.findall(str(error)))]
            assert any(removed), f"{error}\n\n{tomlkit.dumps(spec)}"
    if not has_standby:
        return generated
    spec["backups"] |= {"days": 1} if spec["backups"].get("days") == 0 else {}
    return loaded_from(spec, has_standby=True)


def loaded_from(spec, *, has_standby=False) -> Generated:
    folder = Path(_project().name)
    (folder / "colonnade.toml").write_text(_toml(spec))
    (folder / "colonnade.standby.toml").write_text(_standby(spec) if has_standby else "")
    return Generated(spec, load(folder / "colonnade.toml"))


@cache
def _project():
    """Return the folder of all specs, with the files that they name. It ends with the process."""
    folder = TemporaryDirectory()
    for name, text in FILES.items():
        (path := Path(folder.name, name)).parent.mkdir(exist_ok=True)
        path.write_text(text)
    atexit.register(folder.cleanup)
    return folder


def _standby(spec):
    """Return the overlay of a standby. Its servers have the same names, since `servers` of an app may name them."""
    own = {key: spec[key] for key in ("vip",) if key in spec} | {"servers": {"inherit": False, **spec["servers"]}}
    text = _toml({"name": "standby", "partner": "production", **own})
    return text.replace("10.0.0.", "10.0.1.").replace("203.0.113.", "192.0.2.").replace('"host', '"spare')


def _toml(spec):
    return "".join(f"{key} = {_inline(value)}\n" for key, value in spec.items())


def _secret(name):
    return SECRETS.get(name, f"value-of-{name}")


def _inline(value):
    """Return the value as TOML. tomlkit would take longer than all else."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{json.dumps(key)} = {_inline(inner)}" for key, inner in value.items()) + "}"
    return json.dumps(value)


def _app(random, features, label, name):
    """Return an app with the features that have this label. Its pages are below its prefix."""
    (form,) = forms(find(("apps", "web")))
    if not any(f"{label}.{start}" in features for start in STARTS[:2] + STARTS[3:]):
        starts = [start for start in STARTS if features.isdisjoint(conflicts(f"{label}.{start}"))]
        needs_image = not features.isdisjoint({f"{label}.entrypoint", f"{label}.env_files"})
        features |= {f"{label}.{random.choice([s for s in starts if s != 'command' or not needs_image])}"}
    keys = frozenset(key.replace(label, "apps.*") for key in features if key.startswith(f"{label}."))
    app = json.loads(json.dumps(Chooser(random, keys).table(form, "apps.*")).replace("APP", name.partition("_")[0]))
    if "server" in app:
        app["server"] = "uvicorn" if "asgi" in app else "gunicorn"
    for table in (app, app.get("drill", {})):
        for key in table.keys() & {
            "health",
            "warm",
            "custom_domains",
            "static_url",
            "read",
            "write",
            "done",
            "session",
        }:
            pages = table[key] if isinstance(table[key], list) else [table[key]]
            pages = [app.get("prefix", "") + page for page in pages]
            table[key] = pages if isinstance(table[key], list) else pages[0]
    return app


def _place(random, spec):
    """Give `servers` names that the site has, and a host to each app that would answer where another does."""
    servers = list(spec["servers"].get("app") or spec["servers"]["all"])
    for app in spec["apps"].values():
        for program in (*app.get("processes", {}).values(), *app.get("jobs", {}).values()):
            if isinstance(program, dict) and "servers" in program:
                program["servers"] = random.sample(servers, random.randint(1, len(servers)))
        if "servers" in app:
            app["servers"] = [random.choice(servers)]
    at_root = [name for name, app in spec["apps"].items() if not app.keys() & {"host", "prefix", "private"}]
    for name in at_root[1:]:
        spec["apps"][name]["host"] = f"{name.partition('_')[0]}.example.com"


def _servers(chooser, count):
    """Return the table `[servers]`: all roles on each server, or each role on some of them."""
    random, has_public = chooser.random, "servers.*.public" in chooser.keys
    (form,) = forms(bare_schema()["$defs"]["ServerTable"])
    names, servers = [f"s{number}" for number in range(1, count + 1)], {}
    for number, name in enumerate(names, 1):
        own = {"ssh": f"host{number}", "zone": f"zone{number % 3}", "memory": "3G"}
        own |= {"backup": number == 3, "dedicated": number == count}
        server = chooser.table(form, "servers.*", leave_out=("address", "public", *own))
        server |= {key: value for key, value in own.items() if value and f"servers.*.{key}" in chooser.keys}
        servers[name] = {**server, "address": f"10.0.0.{number}" if has_public else f"203.0.113.{100 + number}"}
    roles = {"all": names}
    if "servers.lb" in chooser.keys:
        roles = {role: random.sample(names, random.randint(1, min(count, 5))) for role in ("lb", "web", "db")}
        roles["lb"] = list(dict.fromkeys(["s1", *roles["lb"]]))
    roles |= {
        role: random.sample(names, 3) for role in ("etcd", "cache", "monitor") if f"servers.{role}" in chooser.keys
    }
    if "all" not in roles:
        idle = [name for name in names if not any(name in members for members in roles.values())]
        roles["app"] = list(dict.fromkeys([random.choice(names[:-1]), *idle, names[-1]]))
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
