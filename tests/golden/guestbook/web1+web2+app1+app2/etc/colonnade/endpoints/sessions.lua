-- managed by colonnade: change colonnade.toml and apply, not this file
-- Closes the connections to a primary that is down, once another server is the primary: it may only have paused.
-- HAProxy 3.0 then leaves the client of a connection that is still being made without an answer, and PgBouncer makes
-- no other for 60 s. So this waits until none is being made.
local NO_PRIMARY_SECONDS = 25
local POLL_MILLISECONDS, MARGIN_SECONDS = 20, 0.1

-- Entries go with the streams that hold their keys. One whose connection failed is never reported.
local connecting = setmetatable({}, { __mode = "k" })

core.register_action("connecting", { "tcp-req" }, function(txn, backend, timeout)
    local attempt = { backend = backend, since = now(), timeout = tonumber(timeout) }
    connecting[attempt] = true
    txn:set_priv(attempt)
end, 2)

core.register_action("connected", { "tcp-res" }, function(txn)
    connecting[txn:get_priv()] = nil
end)

-- An attempt ends after `timeout connect`, and no new one goes to a server that is down.
local function is_connecting(backend, down_since)
    for attempt in pairs(connecting) do
        local ends = down_since + attempt.timeout + MARGIN_SECONDS
        if attempt.backend == backend and attempt.since <= down_since and now() < ends then
            return true
        end
    end
    return false
end

-- PgBouncer's connections to a primary are in two backends.
local function has_pooled_connections(name)
    local pools = core.backends["pools"].servers
    for _, server in ipairs({ core.backends["primary"].servers[name], pools[name], pools[name .. ".socket"] }) do
        if server:get_cur_sess() > 0 then
            return true
        end
    end
    return false
end

-- Libraries connect again after a closed connection, but many end or hang at READONLY or NOREPLICAS.
local function refuses_writes(backend, server)
    return backend:find("^cache%-") and (server:get_stats()["check_status"] or ""):find("L7STS")
end

local function watch(backend, name, server)
    local changes = 0
    server:event_sub({ "SERVER_UP", "SERVER_DOWN" }, function(event)
        changes = changes + 1
        if event == "SERVER_UP" then
            return
        end
        local change = changes
        core.register_task(function()
            if backend == "primary" and has_pooled_connections(name) then
                -- Running transactions go on. New ones wait for a primary, instead of for this server.
                core.register_task(reconnect_pgbouncer, "all")
            end
            if server:get_cur_sess() == 0 then
                return
            end
            local since = now()
            while core.backends[backend]:get_srv_act() == 0 and now() - since < NO_PRIMARY_SECONDS do
                if refuses_writes(backend, server) then
                    break
                end
                core.msleep(POLL_MILLISECONDS)
            end
            while is_connecting(backend, since) do
                core.msleep(POLL_MILLISECONDS)
            end
            if change == changes then
                server:shut_sess()
            end
        end)
    end)
end

-- replaced.lua calls it too.
function leads_to_primary(backend)
    return backend == "primary" or backend == "pools" or backend:find("^cache%-") or backend:find("^sessions%-")
end

core.register_init(function()
    for name, backend in pairs(core.backends) do
        if leads_to_primary(name) then
            for server_name, server in pairs(backend.servers) do
                watch(name, server_name, server)
            end
        end
    end
end)
