-- For Valkey: the number of tasks that wait in the queue KEYS[1], and digests of its two ends. Nothing if none waits.
local name = KEYS[1]
local kind = server.call("TYPE", name).ok
local length, first, last = 0, nil, nil
if kind == "list" then
    length, first, last = server.call("LLEN", name), server.call("LINDEX", name, 0), server.call("LINDEX", name, -1)
elseif kind == "zset" then
    -- arq's score is the millisecond at which a task is due, and Huey's is a priority. Both take the first task.
    length = server.call("ZCOUNT", name, "-inf", server.call("TIME")[1] .. "000")
    first = server.call("ZRANGE", name, 0, 0)[1]
    last = first
end
if length == 0 then
    return {}
end
return { length, server.sha1hex(first), server.sha1hex(last) }
