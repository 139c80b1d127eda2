-- managed by colonnade: change colonnade.toml and apply, not this file
-- Takes slow replicas out of rotation, and tells PgBouncer when the rotation has changed: HAProxy only places new
-- connections, and PgBouncer keeps its own for ten minutes.

-- A health check is a TLS handshake and a query, a probe is a new process of PostgreSQL: both take about 10 ms.
local SLOW_MILLISECONDS = 100
-- After a slow check or probe a replica is slow if the next probe is too, or if it was the second within 3 s.
local REPEAT_SECONDS, RECOVERY_SECONDS = 3, 10
local POLL_MILLISECONDS = 250
-- One check a second can meet two good moments of a slow replica. A probe at each poll finds it within 2 s.
local HAS_REGULAR_PROBES = true
-- A token bucket. On an overloaded site replicas flap, and each new connection is one more process of PostgreSQL.
local RECONNECT_BURST, RECONNECT_INTERVAL_MILLISECONDS = 4, 10000

-- PostgreSQL answers with one byte. If the client leaves after an SSLRequest instead, PostgreSQL logs that.
local GSSENC_REQUEST = string.pack(">I4I4", 8, 80877104)

local function probe_is_slow(server)
    local host, port = server:get_addr():match("^(.*):(%d+)$")
    local socket = core.tcp()
    socket:settimeout(SLOW_MILLISECONDS / 1000)
    local answer = socket:connect(host, tonumber(port)) and socket:send(GSSENC_REQUEST) and socket:receive(1)
    socket:close()
    return not answer
end

local function is_slow(replica, stats)
    local now, duration = core.now().sec, stats["check_duration"] or 0
    -- Without a connection no read can wait.
    local is_probe_due = HAS_REGULAR_PROBES and stats["scur"] > 0
    -- HAProxy does not count checks: a new duration is a new check.
    local check_is_slow = duration > SLOW_MILLISECONDS and duration ~= replica.duration
    if check_is_slow or (is_probe_due and probe_is_slow(replica.server)) then
        if now - replica.last_slow_answer <= REPEAT_SECONDS or probe_is_slow(replica.server) then
            replica.slow_until = now + RECOVERY_SECONDS
        end
        replica.last_slow_answer = now
    end
    replica.duration = duration
    return now < replica.slow_until
end

-- Sets the weights, and returns the names of the replicas in rotation as one text.
local function update_rotation(replicas)
    local healthy, slow_count = {}, 0
    for _, replica in ipairs(replicas) do
        local stats = replica.server:get_stats()
        if stats["status"]:find("^UP") then
            replica.is_slow = is_slow(replica, stats)
            slow_count = slow_count + (replica.is_slow and 1 or 0)
            table.insert(healthy, replica)
        end
    end
    local rotation = ""
    for _, replica in ipairs(healthy) do
        -- If most replicas are slow, they have too much to do, and fewer would be slower still.
        local weight = (replica.is_slow and 2 * slow_count <= #healthy) and 0 or 1
        if weight ~= replica.server:get_weight() then
            replica.server:set_weight(tostring(weight))
            core.Warning("Server replicas/" .. replica.name .. (weight == 0 and " is slow" or " is back in rotation"))
        end
        rotation = weight > 0 and rotation .. " " .. replica.name or rotation
    end
    return rotation
end

-- Pools: "replicas" or "all". wait.lua and sessions.lua call it too.
function reconnect_pgbouncer(pools)
    local socket = core.tcp()
    socket:settimeout(2)
    if socket:connect("unix@/run/colonnade-reconnect.sock") and socket:send(pools .. "\n") then
        socket:receive("*a")
    end
    socket:close()
end

core.register_task(function()
    local replicas, announced, tokens = {}, nil, RECONNECT_BURST
    for name, server in pairs(core.backends["replicas"].servers) do
        table.insert(replicas, { name = name, server = server, last_slow_answer = 0, slow_until = 0 })
    end
    -- The only database server is a replica only while it recovers from a crash.
    POLL_MILLISECONDS = #replicas > 1 and POLL_MILLISECONDS or 1000
    -- After a start or a reload all servers count as healthy until their first check.
    core.sleep(3)
    while true do
        local rotation = update_rotation(replicas)
        -- With neither a replica nor a primary, the open connections are the only ones that may work.
        local has_server = rotation ~= "" or core.backends["primary"]:get_srv_act() > 0
        if announced and rotation ~= announced and core.frontends["replicas"]:get_stats()["scur"] == 0 then
            -- PgBouncer has no connection to replace, and each request to it starts a Python.
            announced = rotation
        elseif rotation ~= announced and has_server and tokens >= 1 then
            -- After a reload all connections pass the old process, which checks no server any more.
            reconnect_pgbouncer(announced and "replicas" or "all")
            announced, tokens = rotation, tokens - 1
        end
        tokens = math.min(RECONNECT_BURST, tokens + POLL_MILLISECONDS / RECONNECT_INTERVAL_MILLISECONDS)
        core.msleep(POLL_MILLISECONDS)
    end
end)
