"""Deletes keys of an app's Valkey, if this server has its primary."""

from __future__ import annotations

import re
import subprocess

from colonnade.onhost.lib.commands import output_of
from colonnade.onhost.lib.valkey import ASK

# Queues consist of collections and counters that do not expire. One call looks at few keys, since Valkey waits for it.
DELETE_CACHED = """
local cursor, keys = unpack(redis.call('SCAN', ARGV[1], 'COUNT', 2000))
for _, key in ipairs(keys) do
    local is_text = redis.call('TYPE', key).ok == 'string' and redis.call('OBJECT', 'ENCODING', key) ~= 'int'
    if is_text or redis.call('PTTL', key) >= 0 then redis.call('UNLINK', key) end
end
return cursor
"""


def delete_keys(app: str, *, keep_queues: bool) -> bool:
    """Deletes all keys, or all but those of queues. Returns False unless a primary has done so."""
    try:
        if not output_of(ASK, app, "ROLE").startswith("master"):
            return False
        if not keep_queues:
            return output_of(ASK, app, "FLUSHALL", "ASYNC").strip() == "OK"
        for database in re.findall(r"(?m)^db(\d+):", output_of(ASK, app, "INFO", "keyspace")):
            cursor = ""
            while cursor != "0":
                cursor = output_of(ASK, app, "-n", database, "EVAL", DELETE_CACHED, "0", cursor or "0").strip()
    except subprocess.SubprocessError:
        return False
    return True
