-- managed by colonnade: change colonnade.toml and apply, not this file
-- A worker has two instances, `app1-2` and `app1-2b`, and between deploys one of them is stopped. It is not checked while
-- the other one is in rotation. A deploy drains an instance before it starts it: then both are checked again.
local function is_in_rotation(server)
    return server:get_stats()["status"]:find("^UP") and not server:is_draining()
end

local function is_stopped(server)
    return server:get_stats()["status"]:find("^DOWN") and not server:is_draining()
end

local function choose_checks(instances)
    local is_serving = false
    for _, server in ipairs(instances) do
        is_serving = is_serving or is_in_rotation(server)
    end
    for _, server in ipairs(instances) do
        if is_serving and is_stopped(server) then
            server:check_disable()
        else
            server:check_enable()
        end
    end
end

-- Instances without a weight are never checked on this web server.
local function watch(backend)
    local workers = {}
    for name, server in pairs(backend.servers) do
        if server:get_weight() > 0 then
            local worker = name:gsub("%.http$", ""):gsub("b$", "")
            workers[worker] = workers[worker] or {}
            table.insert(workers[worker], server)
            server:event_sub({ "SERVER_UP", "SERVER_DOWN", "SERVER_ADMIN" }, function()
                choose_checks(workers[worker])
            end)
        end
    end
end

core.register_init(function()
    for name, backend in pairs(core.backends) do
        if name:find("^app%-") and core.frontends[name] then
            watch(backend)
        end
    end
end)

-- For the health gate: a rollback waits for an instance without draining it, and that one may have failed a check.
core.register_action("resume_check", { "http-req" }, function(txn, backend)
    local server = core.backends[backend].servers[txn:get_var("txn.worker")]
    if server then
        server:check_enable()
    end
end, 1)

-- Whether a server of a backend gets no new requests: no other rule of HAProxy can ask for that.
core.register_converters("is_drained", function(name, backend)
    local server = core.backends[backend].servers[name]
    return server and server:is_draining() and "yes" or "no"
end)
