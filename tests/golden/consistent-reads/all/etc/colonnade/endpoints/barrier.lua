-- managed by colonnade: change colonnade.toml and apply, not this file
-- The read barrier: holds what a client sends to a server until that server has every commit that was acknowledged
-- before.

-- Servers that must be on a primary's timeline. With fewer, the others may have a newer primary.
local CONFIRMATIONS = 2
-- A replica that makes a read wait for so long leaves the rotation, until it has kept up for a while.
local BEHIND_SECONDS, RECOVERY_SECONDS = 0.25, 10
-- A read cannot move to another server. After so long it fails.
local CATCH_UP_SECONDS, NO_PRIMARY_SECONDS = 7, 55
local ANSWER_SECONDS, RETRY_MILLISECONDS = 2, 100
local IDLE_MILLISECONDS = 60000
local BEAT_MILLISECONDS, BEAT_POLL_MILLISECONDS = 250, 50
-- 5 s: a deposed primary has failed its health check by then. Counted, not timed, since this server may pause too.
local DOUBTFUL_BEATS = 20

local servers = {}
-- Reads are numbered as they arrive. An answer counts for those that arrived before its question left.
local arrivals = 0
-- While too few servers confirm any primary: the one that passes its health checks. It gets all reads.
local unconfirmed_primary
-- Whether a client has sent something, or has waited, since the last beat.
local is_in_use = false

local function connect(server)
    local socket = core.tcp()
    socket:settimeout(ANSWER_SECONDS)
    if socket:connect("unix@/run/colonnade-endpoints/wal-" .. server.name) then
        return socket
    end
    socket:close()
end

-- One question at a time, for all reads that wait.
local function ask_on_demand(server)
    local socket
    while true do
        server.demand:pop_wait()
        server.asked, server.is_asking = arrivals, true
        socket = socket or connect(server)
        local line = socket and socket:send("?") and socket:receive("*l")
        local role, timeline, lsn = (line or ""):match("^(%a+) (%d+) (%d+)$")
        if role then
            server.answer = { asked = server.asked, role = role, timeline = tonumber(timeline), lsn = tonumber(lsn) }
        else
            -- A late answer must not pass for that of the next question.
            if socket and not line then
                socket:close()
                socket = nil
            end
            core.msleep(RETRY_MILLISECONDS)
        end
        server.is_asking = false
    end
end

local function ask(server, read)
    if server.demand:size() == 0 and (server.asked < read.number or not server.is_asking) then
        server.demand:push(true)
    end
end

local function new_read()
    arrivals = arrivals + 1
    return { number = arrivals, since = now() }
end

local function answer_for(read, server)
    local answer = server.answer
    return answer and answer.asked >= read.number and answer
end

local function answer_on_timeline(read, server)
    local answer = answer_for(read, server)
    return answer and read.target and answer.timeline == read.target.timeline and answer
end

-- The target is the first answer of the newest primary: under load no replica would reach a target that moves.
local function is_confirmed(read)
    if read.is_confirmed then
        return true
    end
    for _, server in pairs(servers) do
        local answer = answer_for(read, server)
        if answer and answer.role == "primary" and answer.timeline > (read.target and read.target.timeline or 0) then
            read.target, read.primary = answer, server
        end
    end
    local others, count = {}, 0
    for _, server in pairs(servers) do
        if answer_on_timeline(read, server) then
            count = count + 1
        else
            table.insert(others, server)
        end
    end
    if count >= CONFIRMATIONS then
        read.is_confirmed, read.since = true, now()
        return true
    end
    for _, server in ipairs(others) do
        -- While there is no primary, a thousand questions a second would only delay the election.
        if not answer_for(read, server) or now() - server.repeated >= RETRY_MILLISECONDS / 1000 then
            server.repeated = now()
            ask(server, read)
        end
    end
    return false
end

-- replicas.lua puts it back.
local function take_out(server)
    server.behind_until = now() + RECOVERY_SECONDS
    local replica = core.backends["replicas"].servers[server.name]
    if replica:get_weight() > 0 then
        replica:set_weight("0")
        if replica:get_stats()["status"] ~= "DOWN" then
            core.Warning("Server replicas/" .. server.name .. " is behind")
        end
        if replica:get_cur_sess() > 0 then
            core.register_task(reconnect_pgbouncer, "replicas")
        end
    end
end

function is_behind(name)
    return now() < servers[name].behind_until
end

-- For a read that is confirmed.
local function has_caught_up(read, server)
    local answer = answer_on_timeline(read, server)
    if answer and answer.lsn >= read.target.lsn then
        return true
    end
    if now() - read.since > BEHIND_SECONDS then
        take_out(server)
    end
    ask(server, read)
    return false
end

local function healthy_primary()
    local backend = core.backends["primary"]
    for name, server in pairs(backend.servers) do
        if backend:get_srv_act() == 1 and server:get_stats()["status"]:find("^UP") then
            return servers[name]
        end
    end
end

-- A read on every server, so that one that falls behind leaves the rotation also when no client has noticed.
local function beat()
    local read = new_read()
    is_confirmed(read)
    for poll = 1, math.huge do
        core.msleep(BEAT_POLL_MILLISECONDS)
        local is_overdue = now() - read.since > BEHIND_SECONDS
        local is_done = is_confirmed(read)
        for _, server in pairs(is_done and servers or {}) do
            is_done = has_caught_up(read, server) and is_done
        end
        if (is_done or is_overdue) and poll * BEAT_POLL_MILLISECONDS >= BEAT_MILLISECONDS then
            return read
        end
    end
end

local function watch()
    local suspect, beats = nil, 0
    while true do
        -- A process that a reload has replaced ends with its last connection, and the questions are connections too.
        while not is_in_use and tonumber(core.get_info()["Stopping"]) == 1 do
            core.msleep(BEAT_MILLISECONDS)
        end
        is_in_use = false
        local read = beat()
        local primary = not read.is_confirmed and healthy_primary() or nil
        if read.primary and read.primary ~= primary then
            primary = nil
        end
        suspect, beats = primary, primary == suspect and beats + 1 or 1
        local trusted = beats >= DOUBTFUL_BEATS and primary or nil
        if trusted and not unconfirmed_primary then
            core.Warning("Server primary/" .. trusted.name .. " is unconfirmed, and gets all reads")
        end
        unconfirmed_primary = trusted
        for _, server in pairs(trusted and servers or {}) do
            take_out(server)
        end
    end
end

core.register_init(function()
    for name in pairs(core.backends["replicas"].servers) do
        servers[name] = { name = name, demand = core.queue(), asked = 0, repeated = 0, behind_until = 0 }
        core.register_task(ask_on_demand, servers[name])
    end
    core.register_task(watch)
end)

local Barrier = { id = "read barrier", flags = 0 }
Barrier.__index = Barrier

function Barrier:new()
    return setmetatable({}, Barrier)
end

function Barrier:start_analyze(_, channel)
    if not channel:is_resp() then
        filter.register_data_filter(self, channel)
    end
    return filter.CONTINUE
end

-- How many bytes may go on, or nil to end the connection. They are encrypted, so any of them may begin a query.
local function bytes_to_pass(self, txn, channel)
    local waiting, server = channel:input(), servers[txn.f:srv_name() or ""]
    is_in_use = is_in_use or waiting > 0
    -- Before a server is chosen, the client can only ask for TLS or a login.
    if waiting == 0 or not server or server == unconfirmed_primary then
        self.read = nil
        return waiting
    end
    if not self.read then
        self.read, self.bytes = new_read(), waiting
    end
    local read = self.read
    if is_confirmed(read) and has_caught_up(read, server) then
        self.read = nil
        if waiting > self.bytes then
            filter.wake_time(1)
        end
        return self.bytes
    end
    local waited = now() - read.since
    if waited > ((read.is_confirmed or unconfirmed_primary) and CATCH_UP_SECONDS or NO_PRIMARY_SECONDS) then
        return nil
    end
    -- No task can wake a filter. So it looks again after 1 ms, and less often the longer it has waited.
    filter.wake_time(math.min(1 + math.floor(waited * 100), 50))
    return 0
end

function Barrier:tcp_payload(txn, channel)
    -- Each call must set a new time. HAProxy 3.0 keeps one that has passed, and spins until its watchdog kills it.
    filter.wake_time(IDLE_MILLISECONDS)
    -- After an error in a filter HAProxy would pass everything on.
    local is_fine, result = pcall(bytes_to_pass, self, txn, channel)
    if not is_fine then
        core.Alert("read barrier: " .. tostring(result))
    end
    if is_fine and result then
        return result
    end
    -- Not filter.ERROR: HAProxy 3.0 takes that for a number of bytes, and passes all on.
    channel:remove()
    txn:done()
end

core.register_filter("read_barrier", Barrier, function(barrier)
    return barrier
end)
