#!/bin/sh
# Prints all keys of APP's Valkey as commands for `valkey-cli --pipe`. The first command empties the Valkey that gets them.
set -eu
export ASK_SECONDS=60
# Returns the next cursor, and then a RESTORE for each key of one batch.
BATCH='
local cursor, keys = unpack(redis.call("SCAN", ARGV[1], "COUNT", 1000))
local lines = {cursor .. "\n"}
for _, key in ipairs(keys) do
    local value, ends = redis.call("DUMP", key), math.max(0, redis.call("PEXPIRETIME", key))
    if value then
        lines[#lines + 1] = "*6\r\n"
        for _, word in ipairs({"RESTORE", key, string.format("%d", ends), value, "ABSTTL", "REPLACE"}) do
            lines[#lines + 1] = "$" .. #word .. "\r\n" .. word .. "\r\n"
        end
    end
end
return table.concat(lines)'
batch=$(mktemp -p /run)
trap 'rm -f "$batch"' EXIT
printf '*1\r\n$8\r\nFLUSHALL\r\n'
keyspace=$("$ASK" "$APP" INFO keyspace)
for number in $(echo "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do
    printf '*2\r\n$6\r\nSELECT\r\n$%d\r\n%s\r\n' ${#number} "$number"
    cursor=
    while [ "$cursor" != 0 ]; do
        "$ASK" "$APP" -n "$number" --raw -D '' EVAL_RO "$BATCH" 0 "${cursor:-0}" >"$batch"
        cursor=$(head -n 1 "$batch")
        tail -n +2 "$batch"
    done
done
