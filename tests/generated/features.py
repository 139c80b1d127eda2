"""The features of a spec, which of them go together, and how to choose features so that few specs have all pairs.

A feature is a key that the spec has (`vip`), or a key of the spec or of an app that it lacks (`no vip`). The first two
apps count apart, as `apps.1.disk` and `apps.2.disk`. So the pairs include each key on two apps, and on one app alone.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import combinations, product
from random import Random

from colonnade.spec.tables.lookup import bare_schema, children
from tests.generated.values import key_paths, stated_keys

Pair = tuple[str, str]
APPS = ("apps.1", "apps.2")
ONE_SERVER, STANDBY = "one-server", "partner"
STARTS = ("asgi", "wsgi", "command", "dockerfile", "image")

# What `check` demands. `APP` is the same app throughout a line. A key always needs the tables around it.
NEEDS = {
    "APP.build_args APP.build_secrets APP.target": "APP.dockerfile",
    "APP.disk": "APP.private APP.servers",
    "APP.servers": "APP.disk",
    "APP.static_url APP.static_immutable": "APP.static",
    "APP.drill.done": "APP.drill.write APP.drill.body",
    "APP.drill.write": "APP.drill.body",
    "APP.uploads.public": "APP.uploads.url",
    "APP.uploads.bucket": "APP.uploads.access_key APP.uploads.secret_key",
    "alerts.email": "alerts.smtp",
    "alerts.smtp.password": "alerts.smtp.user",
    "backups.bucket": "backups.access_key backups.secret_key",
    "balance.client balance.front": "balance.client balance.front ssh.allow",
    "certificates.dns": "certificates.dns.secrets",
    "dashboard.host": "dashboard.users",
    "firewall.nat": "servers.*.public",
    "forward.metrics.password forward.metrics.user": "forward.metrics.password forward.metrics.user",
    "mover.provider": "vip",
    "servers.lb servers.web servers.app servers.db": "servers.lb servers.web servers.app servers.db",
    STANDBY: "backups.bucket",
}
EXCLUDES = {
    "APP.asgi": "APP.wsgi",
    "APP.asgi APP.wsgi": "APP.command APP.dockerfile APP.image APP.entrypoint APP.env_files APP.port",
    "APP.command APP.port": "APP.server",
    "APP.dockerfile": "APP.image",
    "APP.dockerfile APP.image APP.entrypoint": "APP.server APP.python APP.packages APP.build APP.collect",
    "APP.env_files": "APP.server APP.python APP.packages APP.build APP.collect",
    "APP.private": "APP.host APP.prefix APP.custom_domains APP.page_cache",
    "APP.disk": "APP.workers APP.processes.*.servers APP.jobs.*.servers",
    "APP.processes.*.once": "APP.processes.*.count APP.processes.*.overlap",
    # A feature is the value that is not the default: here, limit_requests = false.
    "APP.concurrency APP.long_requests": "APP.limit_requests",
    "APP.cache.queue": "APP.cache.policy",
    "forward.metrics.token": "forward.metrics.user",
    "servers.all": "servers.lb",
    ONE_SERVER: "servers.lb servers.etcd servers.cache servers.monitor servers.*.backup servers.*.dedicated",
}


def _related(table: dict[str, str]) -> set[Pair]:
    lines = {(keys.replace("APP", app), others.replace("APP", app)) for keys, others in table.items() for app in APPS}
    return {pair for keys, others in lines for pair in product(keys.split(), others.split())}


def _feature(path: str) -> str:
    """A key of a server counts once, under whatever role the server is."""
    return re.sub(r"^servers\.\w+\.", "servers.", path)


def _optional(keys: tuple[str, ...], required: Iterable[str]) -> list[str]:
    """Return the keys of a table that switch something on. A key with a default value only tunes it."""
    return [key for key, node in children(keys).items() if key not in required and not node.get("default")]


_PATHS = {_feature(path) for path in key_paths(bare_schema())} - {"name", "domain", "servers", "apps", "apps.*.path"}
KEYS = sorted({path.replace("apps.*", app) for path in _PATHS for app in APPS} | {"apps.2", ONE_SERVER})
SWITCHES = [
    "apps.2",
    *_optional((), bare_schema()["required"]),
    *(f"{app}.{key}" for app in APPS for key in _optional(("apps", "web"), ("path", *STARTS))),
]
FEATURES = [*KEYS, *(f"no {key}" for key in SWITCHES)]
_NEEDED, _EXCLUDED = _related(NEEDS), _related(EXCLUDES) | {(key, f"no {key}") for key in SWITCHES}


@cache
def implied(feature: str) -> frozenset[str]:
    """Return the feature, and all features that come with it."""
    features = [feature]
    for known in features:
        key = known.removeprefix("no ")
        tables = [table for table in KEYS if key.startswith(f"{table}.")]
        features += sorted({*tables, *(other for key, other in _NEEDED if key == known)} - set(features))
    return frozenset(features)


@cache
def conflicts(feature: str) -> frozenset[str]:
    """Return the features that no spec can have together with this feature."""
    excluded = {other for pair in _EXCLUDED for own, other in (pair, pair[::-1]) if own in implied(feature)}
    return frozenset(other for other in FEATURES if not excluded.isdisjoint(implied(other)))


def pairs(features: Iterable[str]) -> set[Pair]:
    """Return the pairs of these features that a spec can have."""
    return {(first, second) for first, second in combinations(sorted(features), 2) if second not in conflicts(first)}


def choose(random: Random, wanted: Iterable[Pair] = (), density: float = 1) -> frozenset[str]:
    """Return features that go together: as many of the wanted pairs as fit, and this share of the other keys."""
    others = [(key,) for key in random.sample(KEYS, len(KEYS)) if random.random() < density]
    chosen, excluded = set[str](), set[str]()
    for features in (*wanted, *others):
        if excluded.isdisjoint(features) and not chosen.issuperset(features):
            chosen.update(*map(implied, features))
            excluded.update(*map(conflicts, features))
    return frozenset(chosen)


def features_of(spec: dict, *, has_standby: bool) -> frozenset[str]:
    """Return the features that a spec really has."""
    keys = set(_stated(spec)) | ({STANDBY} if has_standby else set())
    return frozenset({*keys.intersection(KEYS), *(f"no {key}" for key in SWITCHES if key not in keys)} - _vacuous(keys))


def _vacuous(keys: set[str]) -> set[str]:
    """Return what an app lacks only because the spec lacks the app."""
    return set() if "apps.2" in keys else {f"no {key}" for key in SWITCHES if key.startswith("apps.2.")}


def _stated(spec: dict) -> Iterator[str]:
    yield from (_feature(path) for path, _ in stated_keys(bare_schema(), {**spec, "apps": {}}))
    for label, (name, app) in zip(APPS, spec["apps"].items(), strict=False):
        yield label
        yield from (path.replace("apps.*", label) for path, _ in stated_keys(bare_schema(), {"apps": {name: app}}))
    if len(spec["servers"].get("all", ())) == 1:
        yield ONE_SERVER
