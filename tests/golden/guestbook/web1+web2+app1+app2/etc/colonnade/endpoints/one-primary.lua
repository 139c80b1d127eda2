-- managed by colonnade: change colonnade.toml and apply, not this file
-- In the backend of a primary all servers but one are down, and each of their checks is a TLS handshake. While exactly
-- one server is up, it alone is checked. When it fails, all are checked again.
local function choose_checks(backend)
    local has_primary = backend:get_srv_act() == 1
    for _, server in pairs(backend.servers) do
        if has_primary and server:get_stats()["status"]:find("^DOWN") then
            server:check_disable()
        else
            server:check_enable()
        end
    end
end

core.register_init(function()
    for name, backend in pairs(core.backends) do
        if name == "primary" or name:find("^cache%-") then
            for _, server in pairs(backend.servers) do
                server:event_sub({ "SERVER_UP", "SERVER_DOWN" }, function()
                    choose_checks(backend)
                end)
            end
        end
    end
end)
