-- managed by colonnade: change colonnade.toml and apply, not this file
-- Decides which instances of an app's workers are checked.
--
-- A worker has two instances, `app1-2` and `app1-2b`, and between deploys one of them is stopped. It is not checked while
-- the other one is in rotation. A deploy drains an instance before it starts it: then both are checked again.
-- While an app server fails its readiness check, all its instances are down and none is checked.
local function has_status(server, pattern)
    return server:get_stats()["status"]:find(pattern) ~= nil
end

local function is_in_rotation(server)
    return has_status(server, "^UP") and not server:is_draining()
end

local function is_stopped(server)
    return has_status(server, "^DOWN") and not server:is_draining()
end

-- The line of an instance's app server in the app's readiness backend; nil on a site without one.
local function readiness_of(backend, instance)
    local readiness = core.backends[backend:gsub("^app", "readiness")]
    return readiness and readiness.servers[instance:match("^(.*)%-%d")]
end

local function is_ready(readiness)
    return not (readiness and has_status(readiness, "^DOWN"))
end

local function mark_down(instances)
    for _, server in ipairs(instances) do
        server:check_force_down()
        server:check_disable()
    end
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

local function watch_worker(instances, readiness)
    local function update()
        if is_ready(readiness) then
            choose_checks(instances)
        else
            mark_down(instances)
        end
    end
    for _, server in ipairs(instances) do
        server:event_sub({ "SERVER_UP", "SERVER_DOWN", "SERVER_ADMIN" }, update)
    end
    if readiness then
        readiness:event_sub({ "SERVER_UP", "SERVER_DOWN" }, update)
    end
end

-- Instances by worker. Those without a weight are never checked on this web server.
local function workers_of(backend)
    local workers = {}
    for name, server in pairs(backend.servers) do
        if server:get_weight() > 0 then
            local worker = name:gsub("%.http$", ""):gsub("b$", "")
            workers[worker] = workers[worker] or {}
            table.insert(workers[worker], server)
        end
    end
    return workers
end

core.register_init(function()
    for name, backend in pairs(core.backends) do
        if name:find("^app%-") and core.frontends[name] then
            for worker, instances in pairs(workers_of(backend)) do
                watch_worker(instances, readiness_of(name, worker))
            end
        end
    end
end)

-- For the health gate: a rollback waits for an instance without draining it, and that one may have failed a check.
core.register_action("resume_check", { "http-req" }, function(txn, backend)
    local instance = txn:get_var("txn.worker")
    local server = core.backends[backend].servers[instance]
    if server and is_ready(readiness_of(backend, instance)) then
        server:check_enable()
    end
end, 1)

-- Whether a server of a backend gets no new requests: no other rule of HAProxy can ask for that.
core.register_converters("is_drained", function(name, backend)
    local server = core.backends[backend].servers[name]
    return server and server:is_draining() and "yes" or "no"
end)
