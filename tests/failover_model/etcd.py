"""etcd behind its JSON gateway: keys with their revisions. tests/daemons asks the real etcd."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from colonnade.onhost.lib.etcd import decode, encode

# The lease that Patroni of the primary keeps for its keys, and the lease of a vote.
SESSION, LEASE = 0x5E5510, "77"


@dataclass
class Etcd:
    keys: dict[str, tuple[str, int]] = field(default_factory=dict)
    revision: int = 10
    reachable: bool = True
    revoked: list[int] = field(default_factory=list)

    def put(self, key: str, value: str) -> None:
        self.revision += 1
        self.keys[key] = value, self.revision

    def call(self, path: str, **request: Any) -> Any:
        if not self.reachable:
            raise OSError("no majority of etcd answers")
        key = decode(request.get("key", ""))
        match path:
            case "kv/range":
                return self.range(key, decode(request.get("range_end", "")) or f"{key}\0")
            case "lease/grant":
                return {"ID": LEASE}
            case "kv/txn":
                return {"succeeded": self.transact(request)}
            case "lease/revoke":
                self.revoked.append(request["ID"])
            case "kv/put":
                assert request["lease"] == LEASE
                self.put(key, decode(request["value"]))
            case _:
                assert path == "kv/deleterange"
                self.keys.pop(key, None)
        return {}

    def range(self, first: str, end: str) -> Any:
        entries = [
            {"key": encode(key), "value": encode(value), "mod_revision": str(revision), "lease": str(SESSION)}
            for key, (value, revision) in sorted(self.keys.items())
            if first <= key < end
        ]
        return {"kvs": entries} if entries else {}

    def transact(self, request: Any) -> bool:
        for condition in request["compare"]:
            value, revision = self.keys.get(decode(condition["key"]), ("", 0))
            name, actual = {"MOD": ("mod_revision", revision), "VALUE": ("value", encode(value))}[condition["target"]]
            if condition[name] != actual:
                return False
        (change,) = request["success"]
        del self.keys[decode(change["request_delete_range"]["key"])]
        return True
