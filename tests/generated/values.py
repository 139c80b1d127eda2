"""Values for any place in a spec, chosen by the schema. A new key needs an example there, and no line here."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from random import Random

from colonnade.spec.tables.lookup import forms

NAME = "*"
"""Stands in a key's path for a name that the user chooses, as in `apps.*.health`."""

DEPLOY_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + "A" * 43
SECRETS_KEY = "age1rqwg3yz5tpe3pgurywtrg9f7n8kz8h7j667dg8v2m34crzg2zyzqvw5ae9"
NETWORKS = ["198.51.100.0/24", "2001:db8:1::/48"]
SAMPLES = {
    "access.*.host": ["shop.example.com"],
    "apps.*.command": ["python -m shop"],
    "apps.*.deploy_keys": [DEPLOY_KEY],
    "apps.*.drill.events": ["/events"],
    "apps.*.drill.read": ["/read"],
    "apps.*.drill.session": ["/session"],
    "apps.*.drill.socket": ["/socket"],
    "apps.*.drill.write": ["/write"],
    "apps.*.build_args.*": ["1"],
    "apps.*.cache.max_memory": ["64mb"],
    "apps.*.entrypoint": ["/start", ""],
    "apps.*.env.*": ["1", "${DOMAIN}", 'two words, 100 % and a "quote"'],
    "apps.*.health": ["/healthz"],
    "apps.*.host": ["shop.example.com", "www.example.com", "api.example.com", "*.example.com"],
    "apps.*.migrate": ["python -m shop.migrate"],
    "apps.*.processes.*": ["python -m shop.work"],
    "apps.*.secrets": ["MAIL_KEY", "PAY_KEY"],
    "balance.front": NETWORKS,
    "balance.trusted": NETWORKS,
    "base.ntp": ["time.example.com"],
    "mover.api": ["https://api.example.com"],
    "operators.*.secrets_key": [SECRETS_KEY],
    "operators.*.ssh_key": [DEPLOY_KEY],
    "postgres.settings.*": ["64MB"],
    "redirects.*": ["/new"],
    "ssh.allow": NETWORKS,
    "ssh.key": ["id_ed25519"],
    "ssh.known_hosts": ["known_hosts"],
    "firewall.egress": ["5432/tcp", "53/udp"],
}
"""Text for the keys whose schema has no example that fits a generated site."""

# Words of colonnade's own units and accounts are among them: an app, process or job may have such a name.
WORDS = ["web", "api", "shop_2", "backup", "watch", "cache", "guard", "reconnect", "dashboard", "logs", "events"]
NAMES = {
    "access": ["staff", "admin"],
    "apps.*.build_args": ["VERSION"],
    "apps.*.env": ["MODE", "URL"],
    "apps.*.jobs": WORDS,
    "apps.*.processes": WORDS,
    "certificates.files": ["shop.example.com"],
    "operators": ["anna"],
    "postgres.settings": ["work_mem", "maintenance_work_mem"],
    "rate_limits": ["login", "search"],
    "redirects": ["/old", "old.example.com"],
    "secrets": ["MAIL_KEY"],
}
"""Names for the entries of tables whose schema has no example."""


@dataclass(frozen=True)
class Chooser:
    random: Random
    density: float
    """The share of optional keys that a table gets."""

    def value(self, node, path):
        """Return a value for the place with this path."""
        form = self.random.choice([form for form in forms(node) if _can_fill(form, node, path)] or _lacking(path))
        examples = [*node.get("examples", ()), *form.get("examples", ())]
        if "enum" in form or "const" in form:
            return self.random.choice(form.get("enum") or [form["const"]])
        match form["type"]:
            case "object":
                return self.table(form, path) if "properties" in form else self.entries(form, examples, path)
            case "array":
                item = {**form["items"], "examples": _flat(examples)}
                return list(dict.fromkeys(self.value(item, path) for _ in range(self.random.randint(1, 2))))
            case "boolean":
                return self.random.random() < 0.5
            case "integer":
                limits = [form.get("minimum"), form.get("maximum"), node.get("default"), *examples]
                return self.random.choice([number for number in limits if number is not None])
        return self.random.choice(_texts(node, path))

    def table(self, form, path, leave_out=()):
        """Return a table with its required keys, and with some of the others."""
        return {
            key: self.value(node, f"{path}.{key}".lstrip("."))
            for key, node in form["properties"].items()
            if key not in leave_out and (key in form.get("required", ()) or self.random.random() < self.density)
        }

    def entries(self, form, examples, path):
        """Return a table whose keys the user chooses."""
        if examples:
            return dict(self.random.choice(examples))
        names = NAMES.get(path) or _lacking(path)
        chosen = self.random.sample(names, self.random.randint(1, min(2, len(names))))
        return {name: self.value(entry_of(form), f"{path}.{NAME}") for name in chosen}


def entry_of(form):
    """Return the schema of the entries of a table whose keys the user chooses, or None."""
    return form.get("additionalProperties") or next(iter(form.get("patternProperties", {}).values()), None)


def key_paths(node, path="") -> Iterator[str]:
    """Yield the path of every key that a spec can have below a place."""
    for form in forms(node):
        for key, child in form.get("properties", {}).items():
            yield (below := f"{path}.{key}".lstrip("."))
            yield from key_paths(child, below)
        if entry := entry_of(form):
            yield from key_paths(entry, f"{path}.{NAME}")


def stated_keys(node, value, path="") -> Iterator[tuple[str, object]]:
    """Yield the path and the value of every key that a spec has below a place."""
    tables = [form for form in forms(node) if form.get("type") == "object"]
    if not (tables and isinstance(value, dict)):
        return
    for key, inner in value.items():
        if child := tables[0].get("properties", {}).get(key):
            yield (below := f"{path}.{key}".lstrip(".")), inner
            yield from stated_keys(child, inner, below)
        else:
            yield from stated_keys(entry_of(tables[0]), inner, f"{path}.{NAME}")


def _texts(node, path):
    stated = _flat([*node.get("examples", ()), node.get("default")])
    return SAMPLES.get(path) or [text for text in stated if isinstance(text, str) and text]


def _can_fill(form, node, path):
    if form.get("type") == "string" and not {"enum", "const"} & form.keys():
        return bool(_texts(node, path))
    return form.get("type") not in ("integer", "number", "boolean") or path not in SAMPLES


def _flat(examples):
    return [item for example in examples for item in (example if isinstance(example, list) else [example])]


def _lacking(path):
    raise AssertionError(f"no value can be generated for {path}: give its Field `examples`")
