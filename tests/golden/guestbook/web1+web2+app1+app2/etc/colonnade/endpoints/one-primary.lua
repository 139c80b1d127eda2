-- managed by colonnade: change colonnade.toml and apply, not this file
-- In the backend of a primary all servers but one are down, and each of their checks is a TLS handshake. While exactly
-- one server is up, it alone is checked there, and not among the replicas. When it fails, all checks run again.
local function is_down(server)
    return server:get_stats()["status"]:find("^DOWN") ~= nil
end

local function set_check(server, is_needless)
    if is_needless and is_down(server) then
        server:check_disable()
    else
        server:check_enable()
    end
end

local function choose_checks(backend, replicas)
    local has_primary = backend:get_srv_act() == 1
    for name, server in pairs(backend.servers) do
        set_check(server, has_primary)
        if replicas then
            set_check(replicas.servers[name], has_primary and not is_down(server))
        end
    end
end

local function watch(backend, replicas)
    for _, watched in ipairs({ backend, replicas }) do
        for _, server in pairs(watched.servers) do
            server:event_sub({ "SERVER_UP", "SERVER_DOWN" }, function()
                choose_checks(backend, replicas)
            end)
        end
    end
end

core.register_init(function()
    for name, backend in pairs(core.backends) do
        if name == "primary" then
            watch(backend, core.backends["replicas"])
        elseif name:find("^cache%-") then
            watch(backend)
        end
    end
end)
